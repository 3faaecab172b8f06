"""A real installation sends each provider's handler the request that the vendor would have sent."""

import asyncio
import json
import socket
import time
from contextlib import asynccontextmanager, suppress

import httpx
import pytest

from relay.domain.vendors.providers import PROVIDERS
from tests.cli.conftest import Shell
from tests.support.every_vendor import PUBLIC_KEYS, secret_of, vendor_request
from tests.support.installation import UNLIMITED, api, eventually, free_port
from tests.support.tools import downloaded, node
from tests.support.vendor_requests import SignedRequest, signed_request
from tests.system.ingest.echo_handler import DEADLINE, call, connect, echo, resend
from tests.system.ingest.vendor_installation import ALL_TYPES

__all__ = ["call", "echo"]


def post(request):
    httpx.post(request.url, headers=request.headers, content=request.body, verify=False).raise_for_status()  # noqa: S501 - plain HTTP


def is_as_from(provider, received, since, seed):
    """Return whether the vendor could have sent this request at some time since `since`."""
    times = range(since, int(time.time()) + 2)
    sent = (vendor_request(provider, received.url, now, seed, received.body) for now in times)
    return any(each.headers.items() <= received.headers.items() for each in sent)


async def test_every_provider_before_and_after_a_new_secret(installation, call, echo, receiver):
    call("POST", "endpoints", url=receiver.url(), event_types=ALL_TYPES, timeout_seconds=30, **UNLIMITED)
    sources = {name: connect(call, name, f"{echo.url}/{name}") for name in PROVIDERS}
    start, sent = int(time.time()), {}
    for name, source in sources.items():
        post(sent.setdefault(name, vendor_request(name, source["ingest_url"] + "?a=b%20c", int(time.time()))))
    first = {each.url: each for each in await echo.take(len(sources))}
    await installation.wait_until_delivered(len(sources), DEADLINE)

    elsewhere = str([each.headers for each in receiver.received()])
    for name, source in sources.items():
        received = first[f"{echo.url}/{name}?a=b%20c"]
        if name in PUBLIC_KEYS:
            assert sent[name].headers.items() <= received.headers.items()
        else:
            assert is_as_from(name, received, start, "first"), received
        listened = call("POST", "listen", receipt_id=received.headers["relay-receipt-id"])
        shown = str([call("GET", f"deliveries/{received.headers['relay-delivery-id']}"), listened])
        assert f"{name}/1.0" in shown
        for header in {"x-hub-signature", *(each.header for each in PROVIDERS[name].schemes)} & received.headers.keys():
            assert received.headers[header][-16:] not in shown + elsewhere, name
        if name not in (*PUBLIC_KEYS, "token"):
            call("PATCH", f"sources/{source['id']}", secret=secret_of(name, "next"))
            resend(call, source)

    for received in await echo.take(len(sources) - len(PUBLIC_KEYS) - 1):
        assert is_as_from(httpx.URL(received.url).path[1:], received, start, "next"), received


@pytest.mark.slow
async def test_a_script_and_a_deleted_source(installation, call, echo):
    source, start = connect(call, "square", echo.url + "/a"), int(time.time())
    code = "function handler(w) { w.url += '/b'; w.payload = w.event.headers; return w; }"
    call("PATCH", f"endpoints/{source['endpoint']['id']}", transformation={"code": code})
    post(vendor_request("square", source["ingest_url"], start))
    [first] = await echo.take(1)
    assert (first.url, first.body, is_as_from("square", first, start, "first")) == (echo.url + "/a/b", b"{}", True)
    await installation.wait_until_delivered(1, DEADLINE)

    call("DELETE", f"sources/{source['id']}")
    resend(call, source)
    assert is_as_from("square", *await echo.take(1), start, "first")
    await eventually(
        lambda: installation.fetch("select 1 from deliveries where status = 'delivered'"), DEADLINE, "a 200"
    )

    await installation.fetch("update sources set secret_id = null")  # As retention does.
    resend(call, source)
    failed = "select 1 from deliveries where internal_failures > 0 and last_error is not null"
    await eventually(lambda: installation.fetch(failed), DEADLINE, "a failure")
    assert not echo.requests
    call("POST", "sources", name="square", provider="square", secret=secret_of("square", "next"))
    await eventually(lambda: installation.fetch("select from deliveries where status = 'dead'"), DEADLINE, "its end")
    assert not echo.requests


async def test_a_body_that_only_the_vendor_can_sign_is_a_dead_letter(installation, call, echo):
    source = connect(call, "telnyx", echo.url)
    code = "function handler(w) { w.payload = {}; return w; }"
    call("PATCH", f"endpoints/{source['endpoint']['id']}", transformation={"code": code}, sign_as_vendor=True)
    post(vendor_request("telnyx", source["ingest_url"], int(time.time())))
    dead = "select 1 from deliveries where dead_reason = 'internal_error'"
    await eventually(lambda: installation.fetch(dead), DEADLINE, "a dead letter")
    assert not echo.requests
    assert call("GET", f"endpoints/{source['endpoint']['id']}")["last_error"] == "signing_failed"


async def test_a_handler_is_failing_until_its_events_can_be_signed(installation, call, echo):
    source = connect(call, "square", echo.url)
    path = f"endpoints/{source['endpoint']['id']}"
    call("POST", f"{path}/pause")
    post(vendor_request("square", source["ingest_url"], int(time.time())))
    await installation.fetch("update sources set secret_id = null")
    call("POST", f"{path}/resume")
    reported = "select breaker::text, last_failed_at from endpoint_state where failing_reported_at is not null"
    await eventually(lambda: installation.fetch(reported), DEADLINE, "a report")
    assert [*(await installation.fetch(reported))[0], call("GET", path)["health"]] == ["closed", None, "failing"]
    call("PATCH", f"sources/{source['id']}", secret=secret_of("square"))
    await eventually(lambda: asyncio.sleep(0, call("GET", path)["health"] == "ok"), DEADLINE, "a recovery")


async def test_a_conflicting_change_turns_off_signing_as_the_vendor(installation, call, echo):
    script = {"transformation": {"code": "function handler(w) { w.payload = {}; return w; }"}}
    for provider, change in (("telnyx", script), ("gocardless", {"signature": "standard"})):
        source = connect(call, provider, echo.url)
        path = f"endpoints/{source['endpoint']['id']}"
        preview = call("POST", f"{path}/transformation/test", type="a", payload={"a": 1}, **script)
        assert len(preview["warnings"]) == (provider == "telnyx")
        changed = call("PATCH", path, **change)
        assert (changed["sign_as_vendor"], len(changed["warnings"])) == (False, 1)
        post(vendor_request(provider, source["ingest_url"], int(time.time())))
        [received] = await echo.take(1)
        assert received.body == b"{}" or received.headers["webhook-signature"].startswith("v1,")
        assert call("GET", path)["timeout_seconds"] == 30
        assert len(call("PATCH", path, sign_as_vendor=True)["warnings"]) == 1


@pytest.mark.slow
async def test_a_retried_rejection_keeps_its_headers_until_it_is_erased(installation, call, echo):
    source, start = connect(call, "github", echo.url, secret="wrong"), int(time.time())
    with pytest.raises(httpx.HTTPStatusError):
        post(vendor_request("github", source["ingest_url"], start, headers={"x-note": "private"}))
    await eventually(lambda: installation.fetch("select from rejections"), DEADLINE, "a rejection")
    call("PATCH", f"sources/{source['id']}", secret=secret_of("github"))
    [received] = await echo.take(1)
    assert (received.headers["x-note"], is_as_from("github", received, start, "first")) == ("private", True)
    await installation.wait_until_delivered(1, DEADLINE)
    call("DELETE", f"receipts/{received.headers['relay-receipt-id']}/payload")
    assert await installation.value("select forwarded from journal") is None
    assert "private" not in str(call("GET", f"deliveries/{received.headers['relay-delivery-id']}"))


PUSH = {"ref": "refs/heads/master", "head_commit": {"id": "abc"}, "pusher": {"name": "a", "email": "a@example.com"}}
NODE_HANDLER = """
const handler = require("github-webhook-handler")({ path: "/hooks/webhook", secret: "mysecret" });
handler.on("push", (event) => require("fs").appendFileSync(process.argv[2], event.payload.head_commit.id));
require("http").createServer((request, response) => handler(request, response, () => response.end()))
  .listen(process.argv[1], "127.0.0.1");
"""


def debian_webhook(port, runs):
    """Use the packaged example, with a script that the response waits for."""
    script, config = runs.with_name("deploy.sh"), runs.with_name("hooks.json")
    script.write_text(f'#!/bin/sh\nprintf %s "$1" >> {runs.name}\nsleep 7\n')
    script.chmod(0o700)
    [hook] = json.loads((downloaded("handlers") / "usr/share/doc/webhook/hooks.json.example").read_text())
    paths = {"execute-command": str(script), "command-working-directory": str(runs.parent)}
    config.write_text(json.dumps([hook | paths | {"include-command-output-in-response": True}]))
    return [downloaded("handlers") / "usr/bin/webhook", "-hooks", config, "-ip", "127.0.0.1", "-port", str(port)]


def github_webhook_handler(port, runs):
    return [node(), "--eval", NODE_HANDLER, str(port), runs]


@asynccontextmanager
async def serving(command, port):
    async def is_listening():
        with suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port), DEADLINE):
            return True
        return False

    process = await asyncio.create_subprocess_exec(*command, cwd=downloaded("handlers"))
    try:
        await eventually(is_listening, DEADLINE, "the handler's port")
        yield
    finally:
        process.kill()
        await process.wait()


@pytest.mark.slow
@pytest.mark.parametrize("program", [debian_webhook, github_webhook_handler])
async def test_an_unchanged_program_runs_once(installation, call, tmp_path, program):
    port, runs = free_port(), tmp_path / "runs"
    async with serving(program(port, runs), port):
        url = connect(call, "github", f"http://127.0.0.1:{port}/hooks/webhook", secret="mysecret")["ingest_url"]
        post(
            signed_request(
                "github", url, json.dumps(PUSH).encode(), secret="mysecret", headers={"x-github-event": "push"}
            )
        )
        await installation.wait_until_delivered(1, DEADLINE)
        await eventually(lambda: asyncio.sleep(0, runs.exists() and runs.read_text()), DEADLINE, "a run")
    assert runs.read_text() == "abc"


async def test_waiting_event_of_a_deleted_source_is_not_sent_with_another_secret(call, echo):
    for mode in ("test", "live"):
        source = connect(call, "gitlab", echo.url, secret=f"secret-of-{mode}-mode")
        call("POST", f"endpoints/{source['endpoint']['id']}/pause")
        post(SignedRequest(source["ingest_url"], {"x-gitlab-token": f"secret-of-{mode}-mode"}, f'"{mode}"'.encode()))
        call("DELETE", f"sources/{source['id']}")
    call("POST", f"endpoints/{source['endpoint']['id']}/resume")
    await eventually(
        lambda: asyncio.sleep(0, call("GET", "dead-letters?reason=source_changed")["data"]), DEADLINE, "dead"
    )
    (request,) = await echo.take(1)
    assert (request.body, request.headers["x-gitlab-token"]) == (b'"live"', "secret-of-live-mode")

    source = connect(call, "gitlab", echo.url, secret="secret-of-live-mode")
    call("POST", f"sources/{source['id']}/rotate", secret="secret-of-test-mode")
    call("PATCH", f"sources/{source['id']}", secret="secret-of-live-mode")
    call("POST", "dead-letters/redrive", consumer="gitlab")
    (request,) = await echo.take(1)
    assert (request.body, request.headers["x-gitlab-token"]) == (b'"test"', "secret-of-live-mode")


def test_sources_test_shows_the_response_and_a_failure_is_no_dead_letter(call, echo):
    url = connect(call, "github", echo.url)["ingest_url"].partition("/in/")[0]
    shell = Shell(RELAY_URL=url, RELAY_API_KEY=call("POST", "keys", name="cli", scopes=["admin"])["secret"])
    command, echo.statuses = ("sources", "test", "github", "--timeout", str(DEADLINE)), [500, 418]

    failed, text, accepted = shell.run_json(*command), shell.run(*command, "--text"), shell.run_json(*command)

    results = [(each["result"], each["status_code"]) for each in failed["results"] + accepted["results"]]
    assert results == [("failed", 500), ("accepted", 200)]
    assert (text.returncode, b": 418 " in text.stdout) == (0, True)
    assert call("GET", "dead-letters")["data"] == []
    assert len(shell.run_json("events", "resend", failed["receipt_id"])["redriven"]) == 1


async def test_an_endpoint_test_gets_only_the_retries_that_the_user_chose(call, echo):
    path = f"endpoints/{connect(call, 'github', echo.url)['endpoint']['id']}"

    async def result(*statuses, **rules):
        call("PATCH", path, **rules)
        echo.statuses = list(statuses)
        delivery = call("POST", f"{path}/test")["deliveries"][0]["id"]

        async def finished():
            return (status := call("GET", f"deliveries/{delivery}")["status"]) in ("delivered", "dead") and status

        return await eventually(finished, DEADLINE, "the test's last attempt")

    assert await result(400, retry_on="all", retry={"base_seconds": 1, "window_seconds": 604_800}) == "delivered"
    await echo.take(2)
    assert call("GET", path)["failing_since"] is None
    call("PATCH", path, retry=None)
    assert await result(503, retry={"base_seconds": 3_600}) == "dead"  # The installation's window holds no retry.
    await echo.take(1)


async def test_organizations_source_of_the_same_name_reaches_no_handler(installation, echo):
    gateway = installation.gateway()
    with api(gateway) as client:

        def send(path, headers=None, **body):
            return client.post(path, json=body, headers=headers).raise_for_status().json()

        def bearer(credential):
            return {"Authorization": f"Bearer {credential['secret']}"}

        client.headers.update(bearer(send("/v1/keys", name="operator", scopes=["operator"])))
        send("/v1/tenants", id="acct_saas", name="SaaS", kind="organization")
        client.headers.update(bearer(send("/v1/keys", name="admin", scopes=["admin"], tenant="acct_saas")))
        send("/v1/tenants", name="Ada", uid="ada")
        application, ada = bearer(send("/v1/sources", name="billing", auth=["bearer"])), {"Relay-Tenant": "ada"}
        endpoints = [send("/v1/endpoints", ada, name=name, url=f"{echo.url}/{name}") for name in "ab"]
        send("/v1/events", application | ada, type="queued.earlier")
        vendor = send("/v1/sources", ada, name="billing", provider="gitlab", secret="the-vendors-secret")
        for endpoint, signs in zip(endpoints, (True, False), strict=True):
            link = {"source": "billing", "sign_as_vendor": signs}
            client.patch(f"/v1/endpoints/{endpoint['id']}", json=link, headers=ada).raise_for_status()
        token = {"X-Gitlab-Token": "the-vendors-secret"}
        client.post(httpx.URL(vendor["ingest_url"]).path, content=b"{}", headers=token).raise_for_status()
        for is_deleted in (False, True):
            if is_deleted:
                client.delete(f"/v1/sources/{vendor['id']}", headers=ada).raise_for_status()
            send("/v1/events", application | ada, type="single")
            batch = [{"tenant": "ada", "type": "batch", "payload": {}}]
            client.post("/v1/events/batch", json=batch, headers=application).raise_for_status()
            send("/api/v1/app/ada/msg", application, eventType="svix", payload={})
    assert await installation.value("select count(*) from journal where source = 'org:billing'") == 6
    installation.dispatcher()
    settled = "select count(*) = 0 from deliveries where status in ('pending', 'in_flight')"
    await eventually(lambda: installation.value(settled), DEADLINE, "the end of all deliveries")
    assert [each.body for each in echo.requests] == [b"{}"] * 2
    assert await installation.value("select count(*) from deliveries where status = 'dead'") == 2
