"""Run the documentation's shell examples against a live Relay.

The examples run in a temporary home directory. Default ports become free ports, sample ids become real ids, and
long-running commands are started and then stopped. All substitutions are made here, so the docs need no changes for
testing.
"""

import hmac
import os
import re
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

import httpx

from tests.support.doc_blocks import CodeBlock
from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, POLL_SECONDS, RELAY, Installation, free_port

RUN_SECONDS = 600.0
DEAD_LETTER_SECONDS = 60.0
TOKEN, WEBHOOK_TOKEN = "1:any-token", "any-token"
JSON = {"content-type": "application/json"}
SCHEMA = '{"required": ["amount"]}'
OPENAPI = (
    '{"openapi": "3.1.0", "webhooks": {"invoice.paid": {"post": {"requestBody": '
    '{"content": {"application/json": {"schema": {"required": ["amount"]}}}}}}}}'
)
FILES = {
    "invoice.json": '{"amount": 12}',
    "trial.json": '{"plan": "pro"}',
    "invoice.schema.json": SCHEMA,
    "events.ndjson": '{"type": "invoice.paid", "payload": {"amount": 12}}\n',
    "bot-token.txt": TOKEN,
    "webhook-token.txt": WEBHOOK_TOKEN,
    "secret.txt": "whsec_example",
    "format.json": '{"hmac": {"header": "X-Signature"}}',
    "request.http": f"X-Signature: {hmac.digest(b'whsec_example', b'{}', 'sha256').hex()}\n\n{{}}",
    "token.txt": "Bearer any-token",
    "filter.json": '{"data": {"amount": {"$gte": 100}}}',
    "logo.png": "any image",
    "old.json": OPENAPI,
    "openapi.json": OPENAPI,
}

LONG_RUNNING_COMMAND = re.compile(
    r"^((?:\w+=\S+ +)*relay (?:up|gateway|dispatcher|admin testkit)\b[^#\n]*?) *(?:#.*)?$", re.MULTILINE
)

FOREIGN_URL = r"https?://(?!127\.0\.0\.1[:/])[^\s'\"]+"

CUSTOMER_COMMAND = r"\bcus_4[23]\b|update --all|relay portal settings|/portal-sessions|/secret\b"
"""Matches the commands that need an organization's key."""

READ_ONLY_COMMAND = re.compile(r"relay (?:doctor|admin config)|curl -sS \S+")

PROLOGUE = """
set -euo pipefail
curl() {
    local key=${RELAY_API_KEY:-}
    command curl --silent --show-error --fail-with-body ${key:+-H "Authorization: Bearer $key"} "$@"
}
said() { grep -oE "$1" "$HOME/said" | tail -1; }
# Start a long-running command, wait until it is up, and stop it gracefully.
stays() {
    : > "$HOME/stays"
    "$BASH" -c "exec env RELAY_DATA_DIR=${2:-$RELAY_DATA_DIR} $1" > "$HOME/stays" 2>> "$HOME/stays.log" & local pid=$!
    for ((i = 0; i < 1200; i++)); do
        if grep -q '"running"' "$HOME/stays" || ! kill -0 "$pid" 2> "$HOME/gone"; then break; fi
        sleep 0.1
    done
    grep -q '"running"' "$HOME/stays" || { cat "$HOME/stays.log" >&2; return 1; }
    kill -TERM "$pid"
    wait "$pid"
}
"""


class ExampleFailed(AssertionError):
    """A documentation example failed."""


@dataclass(slots=True)
class ExampleEnvironment:
    """A running Relay, its home directory, and the real values that replace the samples in the docs."""

    installation: Installation
    api: str
    metrics: str
    receiver: str
    database: str
    environment: dict[str, str]
    ids: dict[str, str] = field(default_factory=dict)
    key: str | None = None
    aliases: dict[str, str] = field(default_factory=dict)

    def localize(self, text: str) -> str:
        """Return the commands with the samples replaced by this environment's values."""
        for pattern, replacement in self._replacements():
            text = replacement.join(re.split(pattern, text))  # Unlike re.sub, this inserts the text literally.
        if foreign := re.search(FOREIGN_URL, text):
            raise ExampleFailed(
                f"{foreign[0]} is not on this machine. Add a replacement for it to tests/support/doc_examples.py."
            )
        return LONG_RUNNING_COMMAND.sub(
            lambda found: f"stays {_quoted(found[1])}{self._data_dir_argument(found[1])}", text
        )

    def run(self, script: str, description: str) -> None:
        """Run a script to completion. Raises `ExampleFailed`."""
        home = self.installation.directory
        with (home / "said").open("a") as output:
            try:
                result = subprocess.run(
                    ["bash", "-c", f"{PROLOGUE}\n{self.localize(script)}"],
                    env=self._environment(),
                    cwd=home,
                    input=WEBHOOK_TOKEN,
                    stdout=output,
                    stderr=subprocess.PIPE,
                    text=True,
                    timeout=RUN_SECONDS,
                    check=False,
                )
            except subprocess.TimeoutExpired as error:
                raise ExampleFailed(f"{description} timed out: {self.localize(script)}") from error
        if result.returncode:
            tail = (home / "said").read_text()[-1500:]
            raise ExampleFailed(
                f"{description} exited with status {result.returncode}: {self.localize(script)}\n"
                f"{result.stderr}\n…{tail}"
            )

    def _environment(self) -> dict[str, str]:
        """Return the shell's environment, with the API key and the ids that a receiver would read from headers."""
        known = {"RELAY_API_KEY": self.key, "RECEIPT_ID": self.ids.get("rcp"), "DELIVERY_ID": self.ids.get("delivery")}
        return self.environment | {name: value for name, value in known.items() if value is not None}

    def _replacements(self) -> Iterator[tuple[str, str]]:
        yield r"0\.0\.0\.0:8080", f"{LOOPBACK}:{free_port()}"
        yield rf"(?:(?<=endpoints create )|(?<=\"url\": \")){FOREIGN_URL}", f"{self.receiver}/ok"
        yield (
            r"https://hooks\.slack\.com/services/T0123/B0456/TOKEN",
            "slack://T0123/B0456 --secret-file webhook-token.txt",
        )
        # This Relay has no mail server.
        yield r"(?:(?<=notices add )|(?<=notices remove ))oncall@example\.com", f"{self.receiver}/ok?oncall"
        yield rf"(?:(?<=--forward-to )|(?<=update ledger --url )){FOREIGN_URL}", f"{self.receiver}/ok"
        yield rf"(?<=--frame-ancestor ){FOREIGN_URL}", self.receiver
        yield r"http://127\.0\.0\.1:8080", self.api
        yield r"http://127\.0\.0\.1:9091", self.metrics.removesuffix("/metrics")
        yield r"http://127\.0\.0\.1:9099", self.receiver
        # The shell's RELAY_METRICS_BIND is for new processes, but `relay top` must read from the running one.
        yield r"\brelay top\b", f"RELAY_METRICS_BIND={urlsplit(self.metrics).netloc} relay top"
        yield r"'?postgresql://[\w:…]+@[\w.,]+/relay'?", _quoted(self.database)
        yield (
            r"\brelay events erase (?=rcp_|--search)",
            "relay events erase --yes ",
        )  # There is no terminal to confirm on.
        yield r"\brelay events cancel (?!.*--dry-run)", "relay events cancel --yes "
        yield r"\bupdate --all\b", "update --all --yes"
        yield r"rlk_…", "$(said 'rlk_[A-Za-z0-9_-]+')"
        yield from self.aliases.items()
        yield r"rcp_…", self.ids.get("rcp", "rcp_…")
        for prefix, real_id in self.ids.items():
            yield rf"\b{prefix}_[0-9a-f]{{32}}\b", real_id
        if "delivery" in self.ids:
            yield r"\b[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}\b", self.ids["delivery"]

    def _data_dir_argument(self, command: str) -> str:
        """Return a separate data directory for `relay up`, because the default one is in use."""
        return f" {_quoted(str(self.installation.directory / 'another'))}" if re.search(r"relay up\b", command) else ""


def _quoted(text: str) -> str:
    return "'" + text.replace("'", "'\\''") + "'"


def start_environment(installation: Installation, database: str) -> ExampleEnvironment:
    """Start a Relay and create the files that the examples use. Closing the installation stops it."""
    testkit = f"{LOOPBACK}:{free_port()}"
    # The testkit receiver stands in for the chat platforms.
    chats = {
        "telegram_url": f"http://{testkit}",
        "discord_url": f"http://{testkit}/api",
        "slack_url": f"http://{testkit}",
    }
    aws = {"aws_principal": "arn:aws:iam::123456789012:role/relay", "aws_url": f"http://{testkit}"}
    running = installation.up("--dev", testkit_bind=testkit, **chats, **aws).started
    home = installation.directory
    for name, content in FILES.items():
        (home / name).write_text(content)
    (home / ".local" / "share").mkdir(parents=True)
    (home / ".local" / "share" / "relay").symlink_to(installation.environment["RELAY_DATA_DIR"])
    free = {f"RELAY_{name}": f"{LOOPBACK}:{free_port()}" for name in ("BIND", "METRICS_BIND", "TESTKIT_BIND")}
    kept = {name: installation.environment[name] for name in ("HOME", "TMPDIR", "RELAY_DATA_DIR")}
    path = f"{RELAY.parent}:{os.environ.get('PATH', os.defpath)}"
    named = {f"RELAY_{name.upper()}": url for name, url in chats.items()}
    environment = {
        **kept,
        **free,
        **named,
        "PATH": path,
        "RELAY_URL": running["api"],
        "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
    }
    return ExampleEnvironment(
        installation, running["api"], running["metrics"][-1], running["receiver"], database, environment
    )


def run_page(environment: ExampleEnvironment, blocks: Sequence[CodeBlock]) -> None:
    """Run a page's blocks in one shell, so that later blocks see earlier variables. Raises `ExampleFailed`."""
    progress_file = environment.installation.directory / "at"
    seen: set[str] = set()
    script = "\n".join(f"echo {block} > {progress_file}\n{_skip_repeats(block.text, seen)}" for block in blocks)
    try:
        environment.run(script, "the page")
    except ExampleFailed as error:
        raise ExampleFailed(f"{progress_file.read_text().strip()}: {error}") from None


def _skip_repeats(text: str, seen: set[str]) -> str:
    """Remove read-only commands that already appeared on the page."""
    lines = []
    for line in text.splitlines():
        command = line.partition(" #")[0].strip()
        if command not in seen or not READ_ONLY_COMMAND.fullmatch(command):
            lines.append(line)
        seen.add(command)
    return "\n".join(lines)


class ExampleResources:
    """Creates the resources that the CLI and API examples refer to, before each example."""

    def __init__(self, environment: ExampleEnvironment) -> None:
        self._environment = environment
        self._tenants = 0
        self._client = httpx.Client(base_url=f"{environment.api}/v1", verify=NO_CA_CONTEXT, trust_env=False, timeout=30)
        environment.key = self._call("POST", "/keys", {"name": "ops", "scopes": ["operator"]})["secret"]
        self._client.headers["authorization"] = f"Bearer {environment.key}"

    def close(self) -> None:
        self._client.close()

    def create_all(self) -> None:
        """Ensure that every resource exists under the name that the examples use."""
        ids = self._environment.ids
        self._call("PUT", "/schemas/invoice.paid/v3", content=SCHEMA)
        ledger = {"url": f"{self._environment.receiver}/ok", "name": "ledger", "event_types": ["invoice.*"]}
        ids["ep"] = self._ensure("endpoints", ledger)
        self._call("PATCH", f"/endpoints/{ids['ep']}", {"url": ledger["url"], "headers": {"X-Team": "ops"}})
        self._ensure(
            "endpoints",
            {"url": "telegram://-1001234567890", "name": "ops-chat", "event_types": ["alert.*"], "secret": TOKEN},
        )
        ids["src"] = self._ensure("sources", {"name": "billing", "auth": ["bearer", "hmac"]})
        by_certificate = {"auth": ["mtls", "hmac"], "certificate_subject": "warehouse.example.com"}
        self._ensure("sources", {"name": "warehouse", **by_certificate})
        ids["key"] = self._ensure("keys", {"name": "shop", "scopes": ["ingest"]})
        if "rcp" not in ids:
            accepted = self._call("POST", "/events", {"type": "invoice.paid", "amount": 12})
            self._select_delivery(accepted, "ledger")
            self._call("GET", f"/receipts/{ids['rcp']}/wait?timeout=20")

    def create_delivery(self) -> None:
        """Create a completed delivery to `crm`, the endpoint in the operations pages."""
        self._ensure("endpoints", {"url": f"{self._environment.receiver}/ok", "name": "crm", "event_types": ["sample"]})
        self._select_delivery(self._call("POST", "/events", {"type": "sample"}), "crm")
        self._call("GET", f"/receipts/{self._environment.ids['rcp']}/wait?timeout=20")

    def create_dead_letter(self) -> None:
        """Create a dead letter by sending to an endpoint that returns 400."""
        self._ensure(
            "endpoints",
            {"url": f"{self._environment.receiver}/status/400", "name": "broken", "event_types": ["broken"]},
        )
        accepted = self._call("POST", "/events", {"type": "broken"})
        delivery = self._select_delivery(accepted, "broken")
        deadline = time.monotonic() + DEAD_LETTER_SECONDS
        while self._call("GET", f"/deliveries/{delivery}")["status"] != "dead":
            assert time.monotonic() < deadline, "the delivery was not dead-lettered in time"
            time.sleep(POLL_SECONDS)

    def create_waiting_delivery(self) -> None:
        delayed = {"url": f"{self._environment.receiver}/ok", "name": "delayed", "event_types": ["delayed"]}
        self._ensure("endpoints", delayed | {"delay_seconds": 3600})
        self._select_delivery(self._call("POST", "/events", {"type": "delayed"}), "delayed")

    def create_pull_endpoint(self) -> None:
        """Create a pull endpoint, and use it in place of sample ids in the next example."""
        worker = {"name": "worker", "transport": "pull", "event_types": ["job.*"]}
        self._environment.ids["ep"] = self._ensure("endpoints", worker)

    def create_replay(self) -> None:
        """Start a replay on a new endpoint, because an endpoint runs one replay at a time."""
        fields = {"url": f"{self._environment.receiver}/ok", "event_types": ["replayed"]}
        endpoint = self._call("POST", "/endpoints", fields)["id"]
        replay = self._call(
            "POST", f"/endpoints/{endpoint}/replays", {"mode": "missing", "since": "2020-01-01T00:00:00Z"}
        )
        self._environment.ids["rpl"] = replay["id"]

    def create_recovery(self) -> None:
        self._environment.ids["rcv"] = self._call("POST", "/recoveries", {"since": "2020-01-01", "dry_run": True})["id"]

    def create_erasure(self) -> None:
        self._environment.ids["era"] = self._call("POST", "/erasures", {"subject": "user_4711"})["id"]

    def create_schema_to_withdraw(self) -> None:
        self._call("PUT", "/schemas/invoice.sent/v1", content=SCHEMA)

    def create_transformation(self) -> None:
        script = {"code": "function handler(webhook) { return webhook; }"}
        self._call("PATCH", f"/endpoints/{self._environment.ids['ep']}", {"transformation": script})

    def create_ingest_url(self) -> None:
        url = self._call("POST", "/sources", {"name": "forms", "provider": "token"})["ingest_url"]
        self._environment.aliases[r"(?<=/in/)TOKEN"] = url.rpartition("/")[2]

    def create_vendor_source(self) -> None:
        self._environment.ids["src"] = self._ensure("sources", {"name": "code", "provider": "github"})

    def create_handler(self) -> None:
        self._ensure("sources", {"name": "payments", "provider": "stripe"})
        self._ensure("endpoints", {"url": f"{self._environment.receiver}/ok", "name": "handler", "source": "payments"})

    def create_vendor_event(self) -> None:
        source = self._ensure("sources", {"name": "signups", "provider": "token"})
        receipt = self._call("POST", f"/sources/{source}/test")["receipt_id"]
        # The shell's empty quotes keep the ID from being replaced again, with the other examples' receipt.
        self._environment.aliases[r'rcp_\w+(?=", "url")'] = receipt.replace("_", "_''")

    def create_event_type(self) -> None:
        self._call("PUT", "/event-types/invoice.paid", {"description": "An invoice was paid."})

    def customer(self, *, exists: bool) -> None:
        """Create an organization and its customer `cus_42`. Commands about a customer use the organization's key."""
        aliases = self._environment.aliases
        organization = self._call("POST", "/tenants", {"name": "Acme", "kind": "organization"})["id"]
        with self._headers({"relay-tenant": organization}):
            key = self._call("POST", "/keys", {"name": "backend", "scopes": ["admin"]})["secret"]
        aliases[rf"(?m)^(?=.*(?:{CUSTOMER_COMMAND}))"] = f"RELAY_API_KEY={key} "
        aliases[r"(?<=portal settings )acct_\w+"] = organization
        if exists:
            with self._headers({"authorization": f"Bearer {key}"}):
                customer = self._call("POST", "/tenants", {"name": "Bolt", "uid": "cus_42"})["id"]
            with self._headers({"authorization": f"Bearer {key}", "relay-tenant": customer}):
                shop = self._ensure("endpoints", {"url": f"{self._environment.receiver}/ok", "name": "shop"})
            aliases[r"acct_\w+(?=/portal-sessions)"] = customer
            self._environment.ids["ep"] = shop
            aliases[r"/secret\b"] = "/secret -H 'Relay-Tenant: cus_42'"

    def tenant(self, example: str, *, exists: bool) -> None:
        """Map each tenant id in the example to a new one, because tenant ids cannot be reused."""
        for sample in set(re.findall(r"\bacct_(?!default)\w+", example)):
            self._tenants += 1
            self._environment.aliases[sample] = f"acct_page{self._tenants}"
            if exists:
                self._call("POST", "/tenants", {"name": "Acme", "id": self._environment.aliases[sample]})

    def delete_all(self, kind: str) -> None:
        """Delete all resources of one kind, except the defaults and this environment's key."""
        if kind == "tenants":
            return
        for each in self._call("GET", f"/{kind}?limit=100")["data"]:
            if each["name"] not in ("ops", "default") and each["id"] != "acct_default":
                self._call("DELETE", f"/{kind}/{each['id']}")

    def _select_delivery(self, accepted: Mapping[str, Any], consumer: str) -> str:
        """Return the id of the delivery to one endpoint, and use it in place of sample ids from now on."""
        (delivery,) = (each["id"] for each in accepted["deliveries"] if each["consumer"] == consumer)
        self._environment.ids |= {"rcp": accepted["receipt_id"], "delivery": delivery}
        return str(delivery)

    @contextmanager
    def _headers(self, headers: Mapping[str, str]) -> Iterator[None]:
        original = self._client.headers.copy()
        self._client.headers.update(headers)
        try:
            yield
        finally:
            self._client.headers = original

    def _ensure(self, kind: str, fields: Mapping[str, Any]) -> str:
        existing = self._call("GET", f"/{kind}?limit=100")["data"]
        found = next((each for each in existing if each["name"] == fields["name"]), None)
        return str((found or self._call("POST", f"/{kind}", fields))["id"])

    def _call(self, method: str, path: str, body: object = None, content: str | None = None) -> Any:
        json = None if content is not None else body
        response = self._client.request(method, path, json=json, content=content, headers=JSON if content else None)
        assert response.is_success, f"{method} {path}: {response.text}"
        return response.json() if response.content else None
