"""A real Relay with an operator's key, and the official MCP client on the stdio of a real `relay mcp`."""

import json
from contextlib import asynccontextmanager

import pytest

from mcp import Client, StdioServerParameters, stdio_client
from tests.cli.conftest import UNREACHABLE_TELEGRAM_URL
from tests.support.installation import RELAY, Installation, api, eventually


class Assistant:
    def __init__(self, client):
        self.client = client
        self.transcript = ""
        self.called = set()

    async def call(self, tool, **arguments):
        result = await self.client.call_tool(tool, arguments)
        self.transcript += result.model_dump_json()
        self.called.add(tool)
        return result

    async def ask(self, tool, **arguments):
        result = await self.call(tool, **arguments)
        assert not result.is_error, result.content
        return json.loads(result.content[0].text)


class Operator:
    def __init__(self, service, http, log):
        self.url, self.http, self.log = service.url, http, log
        self.key = self.post("keys", name="operator", scopes=["operator"])["secret"]
        http.headers["authorization"] = f"Bearer {self.key}"

    def post(self, path, tenant=None, /, **body):
        response = self.http.post(f"/v1/{path}", json=body, headers={"relay-tenant": tenant} if tenant else {})
        assert response.is_success, response.text
        return response.json()

    async def wait_for(self, tenant, receipt_id, *codes):
        async def has_code():
            receipt = self.http.get(f"/v1/receipts/{receipt_id}", headers={"relay-tenant": tenant}).json()
            return receipt["diagnosis"]["code"] in codes and receipt

        return await eventually(has_code, 60, f"the diagnosis is one of {codes}")

    @asynccontextmanager
    async def assistant(self, *flags, key=None):
        environment = {"RELAY_URL": self.url, "RELAY_API_KEY": key or self.key}
        server = StdioServerParameters(command=str(RELAY), args=["mcp", *flags], env=environment)
        with self.log.open("w") as log:
            async with Client(stdio_client(server, errlog=log), read_timeout_seconds=120) as client:
                yield Assistant(client)
        assert self.log.read_text() == ""


@pytest.fixture(scope="package")
def operator(tmp_path_factory):
    directory = tmp_path_factory.mktemp("mcp")
    installation = Installation(directory, None)
    chats = dict.fromkeys(("telegram_url", "slack_url", "discord_url"), UNREACHABLE_TELEGRAM_URL)
    try:
        service = installation.up("--dev", **chats)
        with api(service) as http:
            yield Operator(service, http, directory / "mcp.log")
    finally:
        installation.close()
