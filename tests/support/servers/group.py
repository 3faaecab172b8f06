"""Run superuser queries on a group of named PostgreSQL servers."""

from abc import ABC, abstractmethod
from typing import Any

import asyncpg

TIMEOUT_SECONDS = 120.0
DATABASE = "postgres"


class ServerGroup(ABC):
    """Base class for clusters. Subclasses implement `superuser_dsn`."""

    @abstractmethod
    def superuser_dsn(self, name: str, database: str = DATABASE) -> str:
        """Return the superuser DSN of one server."""

    async def fetch(self, name: str, sql: str, *arguments: object, database: str = DATABASE) -> list[asyncpg.Record]:
        """Run one statement on one server as the superuser, outside a transaction."""
        connection = await asyncpg.connect(self.superuser_dsn(name, database), timeout=TIMEOUT_SECONDS)
        try:
            return list(await connection.fetch(sql, *arguments, timeout=TIMEOUT_SECONDS))
        finally:
            connection.terminate()

    async def value(self, name: str, sql: str, *arguments: object) -> Any:
        """Return the first column of the first row."""
        return (await self.fetch(name, sql, *arguments))[0][0]
