"""Read a team's problems from the overview, the doctor, `/v1/signals` and the MCP tool, with that team's key.

The doctor checks through the API, because with the database it would also connect to every receiver.
"""

import asyncio
import json
import re

import httpx

from relay.api_client import ApiClient
from relay.extras.mcp.overview import list_problems
from relay.extras.mcp.reader import Reader
from relay.extras.mcp.redaction import OutputRedactor
from relay.operations.doctor import Level
from relay.operations.doctor.deliveries import diagnose_through_api
from relay.settings import read
from tests.extras.console.harness import ConsoleHarness
from tests.gateway.api.harness import DEADLINE
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.installation import NO_CA_CONTEXT

_ATTENTION = re.compile(r'<section[^>]* aria-label="Needs attention".*?</section>', re.DOTALL)


class Views:
    """The views of the gateway that listens at `address`."""

    def __init__(self, harness, runtime, address):
        self._console = ConsoleHarness.wrapping(harness, runtime)
        self.url = "http://{}:{}".format(*address)

    async def read(self, key):
        return {
            "signals": await self._signals(key),
            "overview": await self._overview(key),
            "doctor": await self.doctor(key),
            "mcp": await asyncio.to_thread(self._mcp, key),
        }

    async def _signals(self, key):
        signals = (
            await call(self._console.app, "GET", "/v1/signals?include_customers=true", headers=[bearer(key)])
        ).json()
        assert not signals["problems_incomplete"]
        return json.dumps(signals["problems"])

    async def _overview(self, key):
        browser = self._console.browser()
        await browser.get("/console/sign-in")
        await browser.post("/console/sign-in", {"key": key, "next": "/console/"})
        (section,) = _ATTENTION.findall((await browser.get("/console/")).markup)
        return section

    async def doctor(self, key):
        settings = read({"RELAY_URL": self.url, "RELAY_API_KEY": key})
        findings = await diagnose_through_api(settings, None)
        assert "api" not in {finding.check for finding in findings}, findings
        troubles = [
            finding for finding in findings if finding.level in (Level.WARNING, Level.FAULT) and not finding.note
        ]
        return "\n".join(f"{finding.check}: {finding.text}" for finding in troubles)

    def _mcp(self, key):
        options = {"headers": [bearer(key)], "timeout": DEADLINE, "trust_env": False, "verify": NO_CA_CONTEXT}
        with httpx.Client(base_url=self.url, **options) as http:
            response = list_problems(Reader(ApiClient(http), None, OutputRedactor(key, payloads=False)))
        return json.dumps(response["problems"])
