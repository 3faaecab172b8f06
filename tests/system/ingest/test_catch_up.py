"""`relay sources catch-up`, with a real Relay and a stand-in for GitHub."""

import asyncio
import json
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from joserfc.jwk import RSAKey

from relay.command_errors import CommandFailed
from relay.extras.catch_up.github import GitHub
from relay.extras.catch_up.rules import Selection, select_missed
from tests.cli.in_process import run_in_process
from tests.support import systemd_units
from tests.support.doc_blocks import block
from tests.support.installation import RELAY, eventually
from tests.support.seccomp import filtered
from tests.support.servers.github import APP, APP_ID, ORG, REPO, TOKEN
from tests.system.ingest.github_source import github, source
from tests.system.ingest.vendor_installation import DEADLINE, add_endpoint, client, new_key, running

__all__ = ["client", "github", "running", "source"]

COMMAND = block("docs/guides/vendor-webhooks.md", "relay sources catch-up").text.strip()
AFTER_RESTORE = block("docs/operations/backup.md", "relay sources catch-up").text
FOR_ORG = "relay sources catch-up code --org acme --token-file github-token"
FOR_APP = f"relay sources catch-up code --app-id {APP_ID} --key-file app.pem"


@pytest.fixture
def run(running, client, github, source, tmp_path, monkeypatch):
    """Return a function that runs a command with a read key, against the stand-in."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "github-token").write_text(f"{TOKEN}\n")
    (tmp_path / "api-key").write_text(new_key(client, name="reader", scopes=["read"]).removeprefix("Bearer "))
    environment = {"RELAY_URL": running.gateway.url, **systemd_units.environment(systemd_units.CATCH_UP, tmp_path)}

    def run(options="", *, command=COMMAND, code=0, **settings):
        args = [*command.split()[1:], "--api-url", github.api_url]
        for flag in {"--repo", "--token-file", "--key-file", "--api-url"}.intersection(args, options.split()):
            del args[args.index(flag) : args.index(flag) + 2]  # `options` replaces the command's own value.
        args += options.split()
        out, err = tmp_path / "out", tmp_path / "err"
        with (tmp_path / "in").open("w+") as stdin, out.open("w") as stdout, err.open("w") as stderr:
            status = run_in_process(args, environment | settings, stdin.fileno(), stdout.fileno(), stderr.fileno())
        done = SimpleNamespace(out=out.read_text(), err=err.read_text())
        assert status == code, done
        assert TOKEN not in done.out + done.err
        assert "Traceback" not in done.err
        if done.out.startswith("{"):
            done.events = json.loads(done.out)["events"]
            done.results = [each["result"] for each in done.events]
            done.guids = [each["guid"] for each in done.events]
        return done

    return run


async def test_restart_under_traffic_loses_and_repeats_nothing(running, client, github, source, receiver, run):
    github.hooks[REPO] = receiver.url()
    sent = [github.send(), github.send(listed_as=504), github.send()]
    github.hooks[REPO] = source["ingest_url"]
    sent += [github.send(), github.send(listed_as=504)]
    with ThreadPoolExecutor(1) as pool:
        stopped = pool.submit(running.gateway.stop)
        while github.rows[0][1]["status_code"] != 0 and not stopped.done():
            sent.append(github.send())
        assert stopped.result() == 0
    sent += [github.send() for _ in range(3)]
    run(code=1)
    assert github.redelivered == []
    running.gateway.start()
    assert running.gateway.started
    sent.append(github.send())
    missed = [row for _, row in github.rows[::-1] if row["status_code"] not in (200, 504)]
    github.failures["POST"] = [None, (429, "Slow down", "Retry-After: 1")]

    first, second = run(), run()

    assert [(each["id"], each["result"]) for each in first.events] == [(str(row["id"]), "recovered") for row in missed]
    assert (github.redelivered, second.events) == (first.guids, [])

    async def is_drained():
        return not client.get("/v1/receipts?state=open").json()["data"]

    await eventually(is_drained, DEADLINE, "every event is delivered")
    assert sorted(json.loads(each)["guid"] for each in receiver.bodies()) == sorted(sent)


@pytest.mark.parametrize(("hook", "command"), [(ORG, FOR_ORG), (APP, FOR_APP)])
def test_organization_and_app(github, source, run, tmp_path, hook, command):
    github.app_key = RSAKey.generate_key(2048)
    (tmp_path / "app.pem").write_bytes(github.app_key.as_pem(private=True))
    github.hooks[hook] = source["ingest_url"]
    github.record(0, hook)
    assert run(command=command).results == ["recovered"]


def run_unit(running, github, credentials):
    """Run the unit's commands under its system call filter as systemd does, and return whether the unit succeeded."""
    environment = {"RELAY_URL": running.gateway.url, **systemd_units.environment(systemd_units.CATCH_UP, credentials)}
    for line in systemd_units.unit(systemd_units.CATCH_UP)["ExecStart"]:
        expanded = line.removeprefix("-").replace(systemd_units.COMMAND, str(RELAY)).replace("%d", str(credentials))
        args = shlex.split(expanded.replace("$ARGUMENTS", f"code --repo acme/shop --api-url {github.api_url}"))
        command = [*filtered(systemd_units.CATCH_UP), *args]
        done = subprocess.run(command, env=environment, timeout=DEADLINE, capture_output=True, text=True, check=False)
        assert TOKEN not in done.stdout + done.stderr
        assert "/in/" not in done.stdout + done.stderr
        if done.returncode != 0 and not line.startswith("-"):
            return False
    return True


@pytest.mark.usefixtures("run")
@pytest.mark.requires_tool("systemd-analyze", "curl")
def test_unit_without_a_heartbeat_file_still_catches_up(running, github, tmp_path):
    (tmp_path / "github").write_text(TOKEN)
    (default,) = systemd_units.unit(systemd_units.CATCH_UP)["SetCredential"]
    name, _, content = default.partition(":")
    (tmp_path / name).write_text(content)
    guid = github.record(0)
    assert run_unit(running, github, tmp_path)
    assert github.redelivered == [guid]


@pytest.mark.usefixtures("run")
@pytest.mark.requires_tool("systemd-analyze", "curl")
async def test_unit_that_keeps_failing_causes_a_notice(running, client, github, receiver, tmp_path):
    fields = {"name": "catch-up-shop", "provider": "token", "type_prefix": "heartbeat", "expect_every_seconds": 21_600}
    created = client.post("/v1/sources", json=fields).raise_for_status().json()
    assert created["warnings"] == []
    (tmp_path / "heartbeat").write_text(f"url = {created['ingest_url']}\n")
    add_endpoint(client, receiver.url(), event_types=["relay.notice"])

    def notices():
        return [json.loads(body) for body in receiver.bodies()]

    async def run_with(token):
        (tmp_path / "github").write_text(token)
        return await asyncio.to_thread(run_unit, running, github, tmp_path)

    async def has_heartbeat():
        return client.get(f"/v1/sources/{created['id']}").json()["last_event"]

    async def hear(count):
        async def has_arrived():
            return len(notices()) >= count

        await eventually(has_arrived, DEADLINE, "the notice arrives")
        return [notice["kind"] for notice in notices()]

    assert await run_with(TOKEN)
    assert (await eventually(has_heartbeat, DEADLINE, "the heartbeat is recorded"))["type"] == "heartbeat.catch_up"
    assert not await run_with("expired")
    assert client.get("/v1/signals").json()["problems"] == []

    await running.installation.fetch(
        "update sources set last_event = jsonb_set(last_event, '{at}', to_jsonb(now() - interval '6 hours'))"
        " where source_name(name) = 'catch-up-shop'"
    )
    assert not await run_with("expired")
    assert await hear(1) == ["source_silent"]
    assert "catch-up-shop" in notices()[0]["text"].splitlines()[0]
    assert created["ingest_url"].rpartition("/")[2] not in str(notices())

    assert await run_with(TOKEN)
    assert await hear(2) == ["source_silent", "source_resumed"]
    assert len(client.get("/v1/receipts?source=catch-up-shop").json()["data"]) == 1


def test_dry_run_pages_only_through_the_period(github, run, receiver):
    github.hooks = {f"{REPO}{number}": receiver.url() for number in range(100)} | github.hooks
    for _ in range(300):
        github.record(0, event="issues", hours_ago=3)
    wanted = github.record(302, event="issues", action="opened")
    for _ in range(210):
        github.record(0)
    assert run("--since 2h --type issues --dry-run").guids == [wanted]
    assert [each.line.split()[0] for each in github.requests] == ["GET"] * (2 + 3)


def test_token_does_not_follow_a_link_or_redirect(github, run, receiver):
    for _ in range(101):
        github.record(0)
    github.link_url = receiver.url()
    run(code=1)
    github.failures["GET"] = [(301, "Moved", f"Location: {receiver.url()}")]
    run(code=1)
    assert (receiver.received(), github.redelivered) == ([], [])


def test_bad_token_or_missing_webhook_fails(github, run, tmp_path):
    github.record(0)
    (tmp_path / "bad").write_text("expired")
    assert "401" in run("--token-file bad", code=1).err
    github.failures["POST"] = [(403, "Resource not accessible by personal access token")]
    assert run(code=1).results == ["not_requested"]
    github.hooks[REPO] += "x"
    run(code=1)
    assert github.redelivered == []


def test_invalid_options_send_nothing(github, run, tmp_path):
    (tmp_path / "empty").touch()
    (tmp_path / "app.pem").write_bytes(RSAKey.generate_key(2048).as_pem(private=False))
    for options in (
        *("--org acme", "--repo acme", "--repo acme/..", "--since 9d", "--since 2999-01-01", "--after-restore"),
        *("--type a*b", "--token-file empty", "--token-file app.pem", f"--api-url ftp://127.0.0.1:{github.port}"),
    ):
        run(options, code=2)
    run("--since 2d", code=2, RELAY_RETAIN_DELIVERED_DAYS="1")
    run(command=FOR_APP, code=2)
    run("--key-file github-token", command=FOR_APP, code=2)
    assert github.requests == []


@pytest.mark.parametrize("error", [404, 422])
def test_oversized_and_rejected_events_are_reported(github, run, error):
    oversized, _, last = (github.record(status) for status in (413, 0, 0))
    github.failures["POST"] = [(error, "Too old")]
    assert run(code=1).results == ["too_large", "rejected", "recovered"]
    assert github.redelivered == [last]
    assert oversized in run("--dry-run --text").out


def test_stops_early_but_blocked_events_do_not_starve_the_rest(github, run):
    github.blocked = {github.record(0) for _ in range(7)}
    assert run("--timeout 0", code=1).results == ["not_arrived"] * 4 + ["not_requested"] * 2 + ["not_arrived"]
    github.record(0)
    assert run("--timeout 0", code=1).results == ["not_arrived"] * 7 + ["recovered"]


def test_timeout_is_repeated_only_if_it_was_relays(github, source, run, receiver):
    github.hooks[REPO] = receiver.url()
    slow, refused = github.record(504), github.record(502)
    github.hooks[REPO] = source["ingest_url"]
    lost = github.record(504, event="ping")
    assert json.loads(run().out)["timed_out_before_move"] == [slow]
    run("--text")
    assert github.redelivered == [refused, lost]


def test_next_run_continues_after_a_long_rate_limit(github, run):
    guids = [github.record(0), github.record(0)]
    reset = f"X-RateLimit-Reset: {int(time.time()) + 3600}"
    github.failures["POST"] = [None, (403, "API rate limit exceeded", "X-RateLimit-Remaining: 0", reset)]
    assert run(code=1).results == ["recovered", "not_requested"]
    run()
    assert github.redelivered == guids


def test_client_paces_requests_and_bounds_its_retries(github, receiver):
    github.hooks[REPO] = receiver.url()
    github.record(0)
    waits, notes, since = [], [], datetime.fromtimestamp(0, UTC)
    github.failures["GET"] = [
        (403, "Slow down", "Retry-After: 7"),
        (403, "You have exceeded a secondary rate limit"),
        (403, "Exceeded", "X-RateLimit-Remaining: 0", "X-RateLimit-Reset: 1"),
    ]
    with closing(GitHub(github.api_url, lambda: TOKEN, notes.append, waits.append)) as api:
        (event,) = select_missed(REPO, api.attempts(REPO, since), Selection(since, "github"))
        api.redeliver(event)
        assert waits == [7, 60, 1]
        github.failures["POST"] = [(429, "Slow down")] * 4
        with pytest.raises(CommandFailed):
            api.redeliver(event)
    assert waits[3:] == [1, 60, 60, 60]


def test_only_a_restore_repeats_events_that_got_a_2xx(github, run):
    github.record(200, hours_ago=30)
    github.send()
    lost = github.record(200)
    assert run().guids == []
    github.blocked = {lost}
    assert run("--ignore-receipts --timeout 0", command=AFTER_RESTORE, code=1).results == ["recovered", "not_arrived"]
    github.blocked = set()
    assert run(command=AFTER_RESTORE).guids == [lost]
    assert run(command=AFTER_RESTORE).guids == []


def test_restore_repeats_an_older_event_that_was_redelivered_after_the_backup(github, run):
    lost = github.record(200, guid=github.record(0, hours_ago=30), redelivery=True)
    assert (run(command=AFTER_RESTORE).guids, github.redelivered) == ([lost], [lost])
    assert run(command=AFTER_RESTORE).guids == []


@pytest.mark.parametrize("other", [f"{REPO}0", ORG])
def test_another_webhooks_receipt_does_not_hide_a_missed_event(client, github, source, run, other):
    github.hooks[other] = source["ingest_url"]
    if other == ORG:
        github.send(guid=github.send(other))
    guid = github.record(0, guid=github.send(other))
    assert (run().results, run().results) == (["recovered"], [])
    assert len(client.get("/v1/receipts", params={"event_id": guid}).json()["data"]) == 2


def test_source_with_its_own_ids(client, github, source, run):
    client.patch(f"/v1/sources/{source['id']}", json={"id_from": "header:x-github-event"}).raise_for_status()
    github.record(0)
    assert run().results == ["recovered"]


def test_warns_about_latest_only_subscribers(client, github, run, receiver):
    for name, pattern in (("deployer", "github.*"), ("ledger", "invoice.*")):
        add_endpoint(client, receiver.url(), name=name, event_types=[pattern], ordering="key", latest_only=True)
    github.record(0)
    warnings = run("--dry-run").err
    assert ("deployer" in warnings, "ledger" in warnings) == (True, False)
