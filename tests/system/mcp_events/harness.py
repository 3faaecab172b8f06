"""Run the MCP Events example, and stand in for an agent where the official client cannot, such as to return 410."""

import asyncio
import base64
import json
import os
import shutil
import signal
import subprocess
from contextlib import asynccontextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import httpx

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, eventually, free_port
from tests.support.tools import downloaded, node

WAIT_SECONDS = 60
PROTOCOL = "2026-07-28"
EVENT_TYPE = "invoice.paid"
SECRET = "whsec_" + base64.b64encode(b"1" * 32).decode()
NEW_SECRET = "whsec_" + base64.b64encode(b"2" * 32).decode()


async def until(check, description):
    return await eventually(lambda: asyncio.to_thread(check), WAIT_SECONDS, description)


async def read_line(process):
    return await asyncio.wait_for(process.stdout.readline(), WAIT_SECONDS)


class Callback(ThreadingHTTPServer):
    """A receiver that echoes challenges at `/hooks`, and returns the `status` in an event's payload."""

    def __init__(self):
        super().__init__((LOOPBACK, 0), _CallbackHandler)
        self.origin = f"http://{LOOPBACK}:{self.server_port}"
        self.requests = []
        """The body and headers of each request except challenges."""


class _CallbackHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        message = json.loads(body)
        self.send_response(message.get("data", {}).get("status", 200))
        if "challenge" not in message:
            self.server.requests.append((body, httpx.Headers(self.headers.items())))
        self.end_headers()
        if "challenge" in message and self.path == "/hooks":
            self.wfile.write(json.dumps({"challenge": message["challenge"]}).encode())


class Example:
    """A copy of the example. The agents ada and amy belong to the customer cus_42, and bob to cus_43."""

    def __init__(self, directory, relay, key, callback):
        self.directory, self.relay, self.callback = directory, relay, callback
        shutil.copytree(ROOT / "examples/mcp-events", directory, ignore=shutil.ignore_patterns("node_modules"))
        (directory / "node_modules").symlink_to(downloaded("mcp-events") / "node_modules")
        self.allow("ada", "amy", "bob")
        self.environment = {
            "PATH": f"{Path(node()).parent}:{os.environ['PATH']}",
            "RELAY_URL": str(relay.base_url),
            "RELAY_API_KEY": key,
            "MCP_PORT": str(free_port()),
            "MCP_SWEEP_MS": "200",
            "MCP_DEV_ORIGIN": callback.origin,
        }

    def allow(self, *allowed):
        """Let only these agents subscribe."""
        agents = []
        for name, customer in {"ada": "cus_42", "amy": "cus_42", "bob": "cus_43"}.items():
            events = [EVENT_TYPE] if name in allowed else []
            agents.append({"id": name, "token": name, "customer": customer, "events": events})
        draft = self.directory / "agents.new"
        draft.write_text(json.dumps(agents))
        draft.replace(self.directory / "agents.json")

    @asynccontextmanager
    async def run(self, script="node server.mjs", **environment):
        """Start a script, wait for its first line, and kill it on exit."""
        process = await asyncio.create_subprocess_exec(
            *("bash", "-c", script.replace("node ", "exec node ")),
            cwd=self.directory,
            env=self.environment | environment,
            stdout=subprocess.PIPE,
        )
        try:
            assert await read_line(process)
            yield process
        finally:
            if process.returncode is None:
                process.send_signal(signal.SIGKILL)
            await process.communicate()

    def request(self, method, agent="ada", url=None, secret=SECRET, name=EVENT_TYPE, **params):
        params["name"] = name
        params["delivery"] = {"mode": "webhook", "url": url or f"{self.callback.origin}/hooks", "secret": secret}
        params["_meta"] = {
            "io.modelcontextprotocol/protocolVersion": PROTOCOL,
            "io.modelcontextprotocol/clientInfo": {"name": "test", "version": "1"},
            "io.modelcontextprotocol/clientCapabilities": {},
        }
        headers = {
            "Authorization": f"Bearer {agent}",
            "Accept": "application/json, text/event-stream",
            "MCP-Protocol-Version": PROTOCOL,
            "Mcp-Method": method,
            "Mcp-Name": name,
        }
        body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        with httpx.Client(timeout=WAIT_SECONDS, trust_env=False, verify=NO_CA_CONTEXT) as client:
            return client.post(f"http://{LOOPBACK}:{self.environment['MCP_PORT']}/mcp", json=body, headers=headers)

    def subscribe(self, **params):
        response = self.request("events/subscribe", **params).json()
        assert "result" in response, response
        return response["result"]

    def error_code(self, method="events/subscribe", **params):
        return self.request(method, **params).json()["error"]["code"]

    def endpoints(self):
        return self.relay.get("/v1/endpoints", params={"tenant": "*"}).raise_for_status().json()["data"]

    def publish(self, customer="cus_42", **fields):
        headers = {"Relay-Tenant": customer, "Relay-Event-Type": EVENT_TYPE}
        response = self.relay.post("/v1/events", headers=headers, json={"invoice": "inv_1", "currency": "EUR"} | fields)
        return response.raise_for_status().json()["receipt_id"]

    def receipt(self, receipt_id):
        return self.relay.get(f"/v1/receipts/{receipt_id}").raise_for_status().json()

    async def outcome(self, receipt_id):
        return await until(lambda: self.receipt(receipt_id)["outcome"], "the receipt is closed")

    async def delivery(self, receipt_id, **expected):
        """Wait until an event's only delivery has these fields, and return it."""

        def matching():
            (delivery,) = self.receipt(receipt_id)["deliveries"]
            return delivery if expected.items() <= delivery.items() else None

        return await until(matching, f"the delivery has {expected}")
