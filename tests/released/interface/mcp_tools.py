"""The names and arguments of the tools of `relay mcp`. Users grant an assistant's permissions by these names."""

import asyncio
import sys
from collections.abc import Iterator

from mcp import Client, StdioServerParameters, stdio_client
from mcp.types import Tool

from tests.released.interface import program
from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay
from tests.released.interface.openapi import schema_facts


def collect(relay: Relay) -> Iterator[Fact]:
    for tool in asyncio.run(_list_tools(relay)):
        yield f"{tool.name} is read-only", tool.annotations.read_only_hint
        yield from schema_facts(
            f"{tool.name} $", tool.input_schema, tool.input_schema.get("$defs", {}), is_request=True
        )


async def _list_tools(relay: Relay) -> list[Tool]:
    arguments = ["-m", "relay", "mcp", "--payloads"]
    server = StdioServerParameters(command=sys.executable, args=arguments, env=relay.settings)
    async with Client(
        stdio_client(server, errlog=sys.__stderr__), read_timeout_seconds=program.TIMEOUT_SECONDS
    ) as client:
        return (await client.list_tools()).tools
