"""The exit codes and JSON output of the commands that run to completion.

Each step waits until its deliveries have settled, so the output has the same shape on every run.
"""

import hmac
import json
import shlex
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

from tests.released.interface import program
from tests.released.interface.facts import Fact, json_paths, json_shape
from tests.released.interface.instance import Relay


class _Recorder:
    """Runs commands and keeps the facts about their results."""

    def __init__(self, relay: Relay) -> None:
        self.relay = relay
        self.facts: list[Fact] = []

    def run(self, command: str, settings: dict[str, str] | None = None, **values: str) -> Any:
        """Run a command and return its JSON output. `values` fill placeholders, which stay unfilled in the facts."""
        result = self.run_unrecorded(command, settings, **values)
        label = " ".join([*(f"{name}={value}" for name, value in (settings or {}).items()), "relay", command]).strip()
        self.facts.append((f"{label}: exit code", result.exit_code))
        if not result.stdout.startswith(("{", "[")):
            return None
        self.facts += json_shape(f"{label}:", result.json())
        return result.json()

    def run_unrecorded(self, command: str, settings: dict[str, str] | None = None, **values: str) -> program.Result:
        arguments = [word.format(**values) for word in shlex.split(command)]
        filled = {name: value.format(**values) for name, value in (settings or {}).items()}
        return program.run(arguments, self.relay.settings | filled)


def collect(relay: Relay) -> Iterator[Fact]:
    relay.require_credentials()
    recorder = _Recorder(relay)
    for steps in (
        _doctor,
        _endpoints,
        _events,
        _dead_letters,
        _schemas,
        _credentials,
        _database,
        _failures,
        _top,
        _catalog,
        _replays_and_erasures,
        _customers,
        _scripts_and_vendors,
        _recovery_and_files,
        _event_commands,
        _shared_verbs,
        _forwarding_source,
        _handlers,
        _planned_waits,
        _own_format,
        _notices,
        _previews,
        _bulk_update,
        _unreached_types,
        _skipped_events,
        _repairs,
        _catch_up,
        _delivery_counts,
        _erased_mentions,
        _cancellations,
        _waiting_erasure,
        _dismissed_failures,
        _payload_versions,
        _breaking_changes,
        _chat_script,
        _backups,
    ):
        steps(recorder)
    return iter(recorder.facts)


def _doctor(cli: _Recorder) -> None:
    # A check can time out on a busy machine, which hides the checks that depend on it.
    def healthy_report() -> dict[str, Any] | None:
        result = cli.run_unrecorded("doctor")
        return result.json() if result.exit_code == 0 else None

    report = program.wait_for("exit code 0 from relay doctor", healthy_report, interval=1)
    cli.facts += json_shape("relay doctor:", report)
    names = {check["check"] for check in report["checks"]}
    cli.facts += [(f"relay doctor: check {name}", True) for name in names]
    cli.run("doctor", {"RELAY_WORKERS": "0"})


def _endpoints(cli: _Recorder) -> None:
    options = "--name managed --type managed --header X-Team:billing --timeout 30 --retry max_attempts=3"
    cli.run(f"endpoints create {{url}} {options}", url=f"{cli.relay.receiver.url}/managed")
    cli.run("endpoints show managed")
    cli.run("endpoints list")
    cli.run("endpoints update managed --rate 50")
    cli.run("endpoints pause managed")
    cli.run("endpoints resume managed")
    cli.run("endpoints rotate-secret managed")
    cli.run("endpoints test managed")
    cli.run("endpoints disable managed")
    cli.run("endpoints delete managed --yes")


def _events(cli: _Recorder) -> None:
    relay = cli.relay
    relay.add_endpoint("orders", "/orders")
    accepted = cli.run("send orders {file} --key order-1", file=relay.write_file("event.json", "{}"))
    receipt, delivery = accepted["receipt_id"], accepted["deliveries"][0]["id"]
    relay.wait_for_status(delivery, "delivered")
    cli.run("events show {receipt} --watch", receipt=receipt)
    cli.run("send --batch {valid}", valid=relay.write_file("batch.json", '[{"type": "orders", "payload": {}}]'))
    cli.run("send --batch {invalid}", invalid=relay.write_file("batch.json", '[{"payload": {}}]'))


def _dead_letters(cli: _Recorder) -> None:
    relay = cli.relay
    endpoint = relay.add_endpoint("rejecting", "/status/422")
    accepted = relay.call("POST", "/v1/events", json={"type": "rejecting"})
    receipt, delivery = accepted["receipt_id"], accepted["deliveries"][0]["id"]
    relay.wait_for_status(delivery, "dead")
    cli.run("events show {dead_receipt} --watch", dead_receipt=receipt)
    cli.run("dlq list --consumer rejecting")
    cli.run("events resend --state dead --endpoint rejecting --dry-run")
    cli.run("dlq discard --consumer rejecting --dry-run")
    for command in ("events resend --state dead --endpoint rejecting", "redrive {receipt}", "redrive {delivery}"):
        # The pause keeps the next attempt from racing with the command's output.
        relay.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
        cli.run(command, receipt=receipt, delivery=delivery)
        relay.call("POST", f"/v1/endpoints/{endpoint['id']}/resume")
        relay.wait_for_status(delivery, "dead")
    cli.run("dlq discard --consumer rejecting --yes")
    relay.call("POST", "/v1/events", json={"type": "rejecting"})  # Leave a dead letter for `relay top`.


def _schemas(cli: _Recorder) -> None:
    schema = cli.relay.write_file("schema.json", '{"required": ["amount"]}')
    cli.run("schemas create invoice/v1 {file}", file=schema)
    cli.run("schemas list")
    cli.run("schemas show invoice/v1")
    cli.run("send invoice {invalid} --json", invalid=schema)


def _credentials(cli: _Recorder) -> None:
    cli.run("admin tenants create Acme --id acct_acme")
    cli.run("admin tenants update acct_acme --strict-schemas")
    cli.run("admin tenants list")
    cli.run("admin tenants delete acct_acme --yes")
    cli.run("sources create shop --auth bearer")
    cli.run("keys create till --scope ingest --source shop")
    cli.run("keys create local --local")
    # A gateway stores the last use periodically. Until then, the field is null.
    program.wait_for(
        "a key's last use", lambda: any(key["last_used_at"] for key in cli.relay.call("GET", "/v1/keys")["data"])
    )
    cli.run("keys list")
    cli.run("keys delete till --yes")
    cli.run("sources update shop --auth hmac")
    cli.run("sources rotate-secret shop")
    cli.run("sources list")
    cli.run("sources delete shop --yes")
    cli.run("admin audit --all")


def _catalog(cli: _Recorder) -> None:
    cli.run(
        "event-types create refund --description Refunded --example {file}", file=cli.relay.write_file("example", "{}")
    )
    cli.run("event-types show refund")
    cli.run("event-types list")
    cli.run("event-types export --include-flagged")
    cli.run("event-types delete refund --yes")


def _replays_and_erasures(cli: _Recorder) -> None:
    relay = cli.relay
    endpoint = relay.add_endpoint("blocked", "/status/422", ordering="key")
    accepted = cli.run("send blocked {file} --ordering-key a --subject ada", file=relay.write_file("event.json", "{}"))
    relay.call("POST", "/v1/events", json={"type": "blocked"}, headers={"relay-ordering-key": "a"})
    program.wait_for(
        "a blocked key", lambda: relay.call("GET", f"/v1/endpoints/{endpoint['id']}/health")["blocked_keys"]
    )
    cli.run("endpoints blocked-keys blocked")
    cli.run("endpoints test-filter blocked --filter {filter}", filter='{"type": "blocked"}')
    # A replay to a disabled endpoint keeps running.
    relay.call("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    replay = cli.run("events resend --status missing --endpoint blocked --since 1h --no-wait")["id"]
    cli.run("admin replays show {replay}", replay=replay)
    cli.run("admin replays cancel {replay}", replay=replay)
    cli.run("admin replays list blocked")
    cli.run("events erase --subject ada --yes")
    cli.run("events erase {receipt} --yes", receipt=accepted["receipt_id"])


def _customers(cli: _Recorder) -> None:
    relay = cli.relay
    source, target = relay.add_organization("acct_saas"), relay.add_organization("acct_imported")
    customer = cli.run("admin tenants create Shop --uid shop --tenant acct_saas")["id"]
    cli.run("admin tenants show {customer}", customer=customer)
    cli.run("endpoints create {url} --name hooks --tenant {customer}", url=relay.receiver.url, customer=customer)
    cli.run("endpoints create --pull --name worker --tenant {customer}", customer=customer)
    cli.run("endpoints secret hooks --tenant {customer}", customer=customer)
    cli.run("portal settings acct_saas --name SaaS")
    cli.run("portal session {customer}", customer=customer)
    cli.run("portal revoke {customer}", customer=customer)
    # Relay's own Svix-compatible API is the source.
    keys = {"SVIX_AUTH_TOKEN": "{source}", "RELAY_API_KEY": "{target}"}
    cli.run("admin import svix --url {url} --dry-run", keys, url=relay.ready_line["api"], source=source, target=target)


def _scripts_and_vendors(cli: _Recorder) -> None:
    script = cli.relay.write_file("script.js", "function handler(webhook) { console.log('seen'); return webhook }")
    cli.run("endpoints update orders --transformation-file {script}", script=script)
    cli.run("endpoints test-transformation orders --type orders")
    failing = cli.relay.write_file("failing.js", "function handler(webhook) { throw new Error('no') }")
    cli.run("endpoints test-transformation orders --type orders --transformation-file {failing}", failing=failing)
    cli.run("endpoints update orders --reset transformation")
    cli.run(
        "sources create payments --provider stripe --secret-file {file}", file=cli.relay.write_file("key", "whsec_a")
    )
    cli.run("sources show payments")
    cli.run("admin aws-identity")


def _recovery_and_files(cli: _Recorder) -> None:
    cli.run("recover --since 1h --endpoint orders --dry-run")
    cli.run("recover --since 1h --endpoint orders")
    cli.run("recover --endpoint orders --yes")
    cli.run("admin export-attempts --endpoint orders --output {file}", file=str(cli.relay.directory / "attempts.csv"))
    config = cli.relay.write_file("relay.yaml", "event_types: {applied: {description: Applied}}")
    cli.run("apply {file} --dry-run", file=config)
    cli.run("apply {file}", file=config)
    cli.run("schemas delete invoice/v1 --yes")


def _event_commands(cli: _Recorder) -> None:
    relay = cli.relay
    endpoint = relay.add_endpoint("resent", "/status/422")
    accepted = relay.call("POST", "/v1/events", json={"type": "resent"})
    receipt, delivery = accepted["receipt_id"], accepted["deliveries"][0]["id"]
    relay.wait_for_status(delivery, "dead")
    cli.run("events list --endpoint resent")
    cli.run("events show {receipt}", receipt=receipt)
    cli.run("deliveries list --endpoint resent")
    cli.run("deliveries show {delivery}", delivery=delivery)
    cli.run("events resend --state dead --endpoint resent --dry-run")
    cli.run("events resend --status all --endpoint resent --since 1h --dry-run")
    relay.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    cli.run("events resend {receipt}", receipt=receipt)
    cli.run("events erase {receipt} --yes", receipt=receipt)


def _shared_verbs(cli: _Recorder) -> None:
    for command in (
        "create Bolt --uid bolt",
        "update bolt --max-endpoints 3",
        "show bolt",
        "list",
        "delete bolt --yes",
    ):
        cli.run(f"customers {command} --tenant acct_saas")
    for command in ("create verbs --description Verbs", "update verbs --archived", "delete verbs --yes"):
        cli.run(f"event-types {command}")
    for command in ("create {url} --name verbs --type verbs", "update verbs --rate 50", "delete verbs --yes"):
        cli.run(f"endpoints {command}", url=cli.relay.receiver.url)
    cli.run("keys show local")
    cli.run("keys delete local --yes")
    config = cli.relay.write_file("relay.json", '{"event_types": {"drifted": {"description": "Drifted"}}}')
    cli.run("apply {changed} --dry-run --exit-code", changed=config)
    cli.run("admin completion bash")


def _forwarding_source(cli: _Recorder) -> None:
    relay = cli.relay
    create = "sources create store --provider shopify --secret-file {file} --forward-to {url}"
    source = cli.run(create, file=relay.write_file("key", "a-shopify-secret"), url=relay.receiver.url)
    relay.http.post(urlsplit(source["ingest_url"]).path, json={})
    program.wait_for("a kept rejection", lambda: relay.call("GET", f"/v1/sources/{source['id']}/rejections")["total"])
    for options in ("", "--retry", "--discard --yes"):
        cli.run(f"sources rejections store {options}")
    cli.run("sources delete store --yes")


def _handlers(cli: _Recorder) -> None:
    relay = cli.relay
    create = "sources create code --provider github --secret-file {file} --expect-every 1d"
    cli.run(create, file=relay.write_file("key", "a-github-secret"))
    cli.run("sources update code --forward-to {url}", url=relay.receiver.url)
    tested = cli.run("sources test code --type issues.opened")
    relay.wait_for_status(tested["deliveries"][0]["id"], "delivered")
    cli.run("sources show code")
    cli.run("endpoints list --source code")
    cli.run("events list --source code")
    cli.run("sources pause code")
    cli.run("sources resume code")
    cli.run("sources delete code --yes")


def _planned_waits(cli: _Recorder) -> None:
    relay = cli.relay
    cli.run("endpoints create {url} --name delayed --type delayed --delay 1h", url=f"{relay.receiver.url}/status/422")
    send, file = "send delayed {file} --deliver-at 2h --subject grace", relay.write_file("event.json", '{"a": "zebra"}')
    canceled, hurried = (cli.run(send, file=file)["deliveries"][0]["id"] for _ in range(2))
    cli.run("deliveries show {scheduled}", scheduled=canceled)
    cli.run("deliveries cancel {delivery}", delivery=canceled)
    cli.run("events list --subject grace")
    cli.run("events list --search zebra")
    # The pause keeps the attempt from racing with the command's output.
    cli.run_unrecorded("endpoints pause delayed")
    cli.run("deliveries send-now {delivery}", delivery=hurried)
    cli.run_unrecorded("endpoints resume delayed")
    relay.wait_for_status(hurried, "dead")
    cli.run("deliveries list --endpoint delayed --status failed")
    for command in ("deliveries list", "events list", "events resend --dry-run"):
        cli.run(f"{command} --endpoint delayed --state dead")
    cli.run("events resend --status listed --endpoint delayed --since 1h --dry-run")


def _own_format(cli: _Recorder) -> None:
    relay = cli.relay
    create = "endpoints create {url} --name formatted --type formatted --hmac-header X-Signature --event-id-header X-Id"
    cli.run(create, url=relay.receiver.url)
    cli.run("endpoints rotate-secret formatted --overlap 1h --force")
    files = {
        "format": relay.write_file("format.json", json.dumps({"signature": "none", "hmac": {"header": "X-Signature"}})),
        "file": relay.write_file("key", "a-secret"),
    }
    signature = hmac.digest(b"a-secret", b"{}", "sha256").hex()
    for name, header in (("matching", signature), ("differing", f"sha256={signature}")):
        files[name] = relay.write_file("request.http", f"X-Signature: {header}\n\n{{}}")
        cli.run(f"endpoints test-format {{format}} {{{name}}} --secret-file {{file}}", **files)


def _notices(cli: _Recorder) -> None:
    # A new tenant has no problems, so it gets only the tests.
    cli.relay.call("POST", "/v1/tenants", json={"id": "acct_notified", "name": "Notified"})
    wait = f"--timeout {program.TIMEOUT_SECONDS}"
    for command in (f"add {{url}} --after 15m {wait}", f"test {wait}", "list", "remove {url}"):
        cli.run(f"notices {command} --tenant acct_notified", url=f"{cli.relay.receiver.url}/notices")


def _previews(cli: _Recorder) -> None:
    relay = cli.relay
    relay.add_endpoint("previewed", "/previewed")
    event = relay.write_file("event.json", "{}")
    cli.run("send previewed {file} --channel v1", file=event)
    accepted = relay.call("POST", "/v1/events", json={"type": "previewed"})
    # The preview warns of an excluded event only while it is pending.
    path = f"/v1/receipts/{accepted['receipt_id']}"
    program.wait_for("the event's delivery", lambda: relay.call("GET", path)["closed_at"])
    cli.run("endpoints update previewed --channel v1 --dry-run")
    _begin_to_pin(relay, "previewed")
    cli.run("schemas create previewed/v1 {file} --dry-run", file=relay.write_file("schema.json", '{"required": ["a"]}'))
    config = {"endpoints": {"previewed": {"url": f"{relay.receiver.url}/previewed", "channels": ["v1"]}}}
    cli.run("apply {harmful} --dry-run", harmful=relay.write_file("relay.json", json.dumps(config)))


def _begin_to_pin(relay: Relay, event_type: str) -> None:
    """Add a producer that began to pin its schema, so that the type's preview has `assumptions`."""
    secret = relay.call("POST", "/v1/keys", json={"name": "pinning", "scopes": ["ingest"]})["secret"]
    relay.call("PUT", f"/v1/schemas/{event_type}/v2", json={})
    for pin in ({}, {"relay-schema": f"{event_type}/v2"}):
        relay.call("POST", "/v1/events", json={"type": event_type}, headers={"authorization": f"Bearer {secret}"} | pin)
    relay.call("DELETE", f"/v1/schemas/{event_type}/v2")


def _bulk_update(cli: _Recorder) -> None:
    for option in ("--dry-run", "--yes"):
        cli.run(f"endpoints update --all --where channels= --channel v1 {option} --tenant acct_saas")


def _unreached_types(cli: _Recorder) -> None:
    """No event of the type has the channel `v2`."""
    cli.run("endpoints update previewed --channel v2 --dry-run")


def _skipped_events(cli: _Recorder) -> None:
    relay = cli.relay
    endpoint = relay.add_endpoint("skipped", "/skipped", when_disabled="skip")
    relay.call("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    accepted = relay.call("POST", "/v1/events", json={"type": "skipped"})
    cli.run("events show {skipped_receipt}", skipped_receipt=accepted["receipt_id"])
    cli.run("events list --status not_sent --type skipped")
    cli.run("endpoints dismiss skipped")


def _repairs(cli: _Recorder) -> None:
    relay, revoked = cli.relay, "a secret that has leaked since"
    relay.add_endpoint("repaired", "/repaired", secret=revoked)
    relay.call("POST", "/v1/events", json={"type": "overlooked"})
    cli.run("endpoints update repaired --type overlooked")
    cli.run("recover --since 1h --endpoint repaired --missing-since 1h")
    cli.run("endpoints rotate-secret repaired --overlap 0")
    config = {"endpoints": {"repaired": {"secret": revoked}}}
    cli.run("apply {revoked}", revoked=relay.write_file("relay.json", json.dumps(config)))


def _catch_up(cli: _Recorder) -> None:
    """The receiver stands in for GitHub. It lists one missed event, and never redelivers it."""
    relay, hooks = cli.relay, "/repos/acme/shop/hooks"
    fields = {"name": "missed", "provider": "github", "secret": "a-github-secret"}
    target = {"url": relay.call("POST", "/v1/sources", json=fields)["ingest_url"]}
    attempt = {"id": 7, "guid": "guid-7", "event": "issues", "action": "opened", "redelivery": False}
    failure = {
        "status": "failed",
        "status_code": 502,
        "delivered_at": (datetime.now(UTC) - timedelta(hours=1)).isoformat(),
    }
    relay.receiver.documents |= {
        hooks: [{"id": 1, "config": target}],
        f"{hooks}/1/deliveries": [attempt | failure],
        f"{hooks}/1/deliveries/7": target,
    }
    command = "sources catch-up missed --repo acme/shop --token-file {file} --api-url {url}"
    for option in ("--dry-run", "--timeout 1"):
        cli.run(f"{command} {option}", file=relay.write_file("token", "a-token"), url=relay.receiver.url)


def _delivery_counts(cli: _Recorder) -> None:
    # A new tenant's output does not depend on when the dispatcher last counted. OpenAPI describes the items of `worst`.
    cli.relay.call("POST", "/v1/tenants", json={"id": "acct_counted", "name": "Counted"})
    command = "deliveries count --since 7d --tenant acct_counted"
    program.wait_for("the first counts", lambda: cli.run_unrecorded(command).exit_code == 0, interval=1)
    cli.run(command)


def _erased_mentions(cli: _Recorder) -> None:
    """One event is erased, one has a longer ID, and one is kept for a paused endpoint."""
    relay = cli.relay
    endpoint = relay.add_endpoint("mentioning", "/mentioning")
    for user in ("user_4711", "user_47110"):
        accepted = relay.call("POST", "/v1/events", json={"type": "mentioning", "user": user})
        relay.wait_for_status(accepted["deliveries"][0]["id"], "delivered")
    relay.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    relay.call("POST", "/v1/events", json={"type": "mentioning", "user": "user_4711"})
    cli.run("events erase --search user_4711 --yes")
    cli.run("events erase --search user_4712 --yes")


def _cancellations(cli: _Recorder) -> None:
    relay = cli.relay
    endpoint = relay.add_endpoint("wrong", "/wrong")
    relay.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    receipt = relay.call("POST", "/v1/events", json={"type": "wrong"})["receipt_id"]
    cli.run("events list --type wrong --payloads")
    cli.run("events cancel --type wrong --since 1h --dry-run")
    for verb in ("cancel", "uncancel"):
        cli.run(f"events {verb} {{receipt}} --yes", receipt=receipt)
    cli.run("endpoints update wrong --type right --cancel-excluded")


def _waiting_erasure(cli: _Recorder) -> None:
    relay = cli.relay
    endpoint = relay.add_endpoint("awaited", "/awaited")
    relay.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    relay.call("POST", "/v1/events", json={"type": "awaited"}, headers={"relay-subject": "alan"})
    cli.run("events erase --subject alan --yes")
    cli.run("events erase --subject alan --now --yes")


def _dismissed_failures(cli: _Recorder) -> None:
    """Relay disables the endpoint after the first event, so it skips the second."""
    relay = cli.relay
    relay.add_endpoint("departed", "/status/410", when_disabled="skip")
    for _ in range(2):
        accepted = relay.call("POST", "/v1/events", json={"type": "departed"})
        relay.wait_for_status(accepted["deliveries"][0]["id"], "dead")
    cli.run("dlq list --endpoint departed --reason endpoint_disabled")
    cli.run("recover --endpoint departed --dry-run")
    cli.run("endpoints dismiss departed --failed --yes")


def _openapi_document(required: list[str]) -> str:
    schema = {"type": "object", "properties": {name: {"type": "integer"} for name in required}, "required": required}
    webhook = {"post": {"requestBody": {"content": {"application/json": {"schema": schema}}}}}
    return json.dumps({"openapi": "3.1.0", "webhooks": {"versioned": webhook}})


def _payload_versions(cli: _Recorder) -> None:
    cli.relay.call("POST", "/v1/tenants", json={"id": "acct_versions", "name": "Versions"})
    document = cli.relay.write_file("openapi.json", _openapi_document(["total"]))
    for command in ("apply {document} --channel v2", "event-types show versioned", "event-types export --channel v2"):
        cli.run(f"{command} --tenant acct_versions", document=document)


def _breaking_changes(cli: _Recorder) -> None:
    fields = {"old": ["amount"], "compatible": ["amount", "total"], "breaking": ["total"]}
    files = {name: cli.relay.write_file(f"{name}.json", _openapi_document(each)) for name, each in fields.items()}
    cli.run("event-types diff {old} {compatible}", **files)
    cli.run("event-types diff {old} {breaking}", **files)


def _chat_script(cli: _Recorder) -> None:
    script = cli.relay.write_file("chat.js", "function handler(webhook) { return webhook }")
    for value in ("{script}", "none"):
        cli.run(f"admin tenants update acct_saas --chat-transformation-file {value}", script=script)


def _database(cli: _Recorder) -> None:
    cli.run("migrate")
    cli.run("admin verify")
    cli.run("admin reencrypt")
    cli.run("admin ops-files {directory}", directory=str(cli.relay.directory / "ops"))
    cli.run("admin config")
    cli.run("admin secret-key")
    cli.run("admin secret-key --json")


def _backups(cli: _Recorder) -> None:
    directory = cli.relay.directory
    paths = {
        "file": f"{directory}/relay.dump",
        "data": f"{directory}/restored",
        "keys": f"{directory}/data/secret-keys",
    }
    cli.run("admin backup {file}", **paths)
    for command in ("admin restore {file} --data {data}", "admin mark-restored --data {data}"):
        cli.run(command, {"RELAY_SECRET_KEYS_FILE": "{keys}"}, **paths)
    cli.run("admin restore {file} --data {keyless} --give-up", keyless=f"{directory}/keyless", **paths)


def _failures(cli: _Recorder) -> None:
    for command in ("", "--help", "--version", "unknown", "send", "endpoints list --unknown", "endpoints show unknown"):
        cli.run(command)
    cli.run("endpoints delete orders")
    cli.run("endpoints list", {"RELAY_API_KEY": "unknown"})
    cli.run("admin config", {"RELAY_UNKNOWN": "1"})
    cli.run("admin config", {"RELAY_WORKERS": "0"})


def _top(cli: _Recorder) -> None:
    # The dispatcher samples the queue periodically. Until then, the output has no dead letters.
    def complete_overview() -> dict[str, Any] | None:
        command = "top --once --every 0.2 --metrics {gateway} --metrics {dispatcher}"
        result = cli.run_unrecorded(command, gateway=cli.relay.ready_line["api"], dispatcher=cli.relay.dispatcher_url)
        overview = result.json()
        return overview if result.exit_code == 0 and overview["signals"] and overview["dead_letters"] else None

    overview = program.wait_for("dead letters in relay top", complete_overview, interval=1)
    # Any rate can be null, so only the keys are stable. OpenAPI describes the members of `signals`.
    cli.facts += [(f"relay top: {path}", True) for path, _ in json_paths(overview) if not path.startswith("$.signals.")]
