"""Upgrade the database while the previous release keeps running. `docs/internals/migrations.md` has the rules."""

from relay.store.db.migrate.files import Migration, migrations, pending_migrations
from relay.store.db.migrate.later import find_later_schema, reject_later_schema
from relay.store.db.migrate.runner import MIGRATION_LOCK, MIGRATION_TIMEOUT_SECONDS, check_migrated, migrate

__all__ = [
    "MIGRATION_LOCK",
    "MIGRATION_TIMEOUT_SECONDS",
    "Migration",
    "check_migrated",
    "find_later_schema",
    "migrate",
    "migrations",
    "pending_migrations",
    "reject_later_schema",
]
