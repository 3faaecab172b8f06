"""Test `relay listen` as a debugger: failed responses, signatures, stored events and the terminal."""

import json
import os
import pty
import re
import select
import signal
import subprocess
import termios
from contextlib import contextmanager, suppress
from uuid import uuid4

import httpx
import pytest

from relay import __version__
from relay.api_client import ApiClient
from relay.cli.api.forwarding import MAX_BODY_BYTES, receipts_since
from relay.command_errors import CommandFailed
from relay_client import verify
from tests.cli.commands.get_started.listening import handler, listen, records
from tests.cli.conftest import only_line
from tests.support.installation import RELAY, START_SECONDS, Service, eventually
from tests.support.servers.scripted_server import OK, ScriptedServer, responding

__all__ = ["handler"]


@pytest.fixture
def event_type():
    return f"listened.{uuid4().hex}"


@pytest.fixture
def send(shell, event_type):
    return lambda name=event_type: shell.run_json("send", name)["receipt_id"]


@pytest.fixture
def add_endpoint(relay, event_type):
    """Return a function that subscribes an endpoint with a signature profile."""
    with httpx.Client(base_url=relay.url) as client, ScriptedServer(responding(OK)) as server:
        added = []

        def add(profile, **options):
            fields = {"url": server.url(), "signature": profile, "event_types": [event_type], **options}
            added.append(client.post("/v1/endpoints", json=fields).raise_for_status().json()["id"])

        yield add
        for each in added:
            client.delete(f"/v1/endpoints/{each}").raise_for_status()


def failing(body, length=None):
    def script(peer):
        peer.read_request()
        peer.send(b"HTTP/1.1 500 Oops\r\nContent-Length: %d\r\n\r\n%s" % (length or len(body), body))
        peer.socket.close()

    return ScriptedServer(script)


def test_failed_responses_body_cannot_control_the_terminal(shell, send):
    with failing(b"KeyError: \x1b[2J\x07\xc2\x9b\xff\r\n\tat caf\xc3\xa9\n") as server:
        done = listen(shell, server, send(), "--text")
    assert done.returncode == 1
    assert done.stdout.decode().split("\n")[2:] == ["    KeyError: \\x1b[2J\\x07\\x9b\ufffd", "        at café", ""]


@pytest.mark.parametrize(
    ("body", "length", "shown", "is_truncated"),
    [
        pytest.param(b"x" * MAX_BODY_BYTES, None, "x" * MAX_BODY_BYTES, False, id="fits"),
        pytest.param(b"x" * (MAX_BODY_BYTES + 1), None, "x" * MAX_BODY_BYTES, True, id="long"),
        pytest.param(b"half", 8, "half", True, id="broken"),
    ],
)
def test_failed_response_keeps_its_status_and_the_start_of_its_body(shell, send, body, length, shown, is_truncated):
    with failing(body, length) as server:
        _, line = records(listen(shell, server, send()))
    assert (line["status"], line["response_body"], line["response_truncated"]) == (500, shown, is_truncated)


@pytest.mark.parametrize("profile", ["standard", "stripe", "ed25519"])
def test_request_has_the_endpoints_signature_and_relays(shell, send, handler, add_endpoint, profile):
    add_endpoint(profile)
    done = listen(shell, handler, send())
    (ready, line), (request,) = records(done), handler.requests
    assert (done.returncode, line["signature"], line["response_body"]) == (0, profile, None)
    verify(request.body, request.headers, ready["secret"], profile="relay")
    own = [(name, value) for name, value in request.headers if not name.startswith("Relay-")]
    verify(request.body, own, ready.get("public_key", ready["secret"]), profile=profile)


def test_signature_option_selects_one_profile(shell, send, handler, add_endpoint):
    add_endpoint("standard")
    assert listen(shell, handler, send(), "--signature", "stripe").stderr == b""
    assert [name for name, _ in handler.requests[0].headers if "signature" in name.lower()] == ["Stripe-Signature"]


def test_secret_that_does_not_suit_the_endpoints_profile_still_signs(shell, send, handler, add_endpoint):
    add_endpoint("standard")
    done = listen(shell, handler, send(), "--secret-file", "-", stdin=b"a-secret-without-a-prefix")
    assert "--signature standard" in only_line(done.stderr)
    verify(handler.requests[0].body, handler.requests[0].headers, "a-secret-without-a-prefix", profile="relay")


def test_erased_or_unknown_receipt_fails(shell, send, handler):
    receipt = send()
    shell.run_json("events", "erase", receipt, "--yes")
    for given, cause in {receipt: "payload_erased", f"rcp_{uuid4().hex}": "not_found", "x": "--receipt"}.items():
        done = listen(shell, handler, given)
        assert (done.returncode, cause in only_line(done.stderr)) == (1, True)
    assert "`relay events show evt_1`" in only_line(listen(shell, handler, "evt_1").stderr)
    assert listen(shell, handler, receipt, "--since", "1h").returncode == 2
    assert handler.requests == []


def test_since_sends_stored_events_in_order_and_then_new_ones(shell, send, handler, event_type, tmp_path):
    send()
    first, erased, _, second = send(), send(), send("unwanted"), send(f"{event_type}.b")
    shell.run_json("events", "erase", erased, "--yes")
    since = shell.run_json("events", "show", first)["received_at"]
    types = ("--type", f"{event_type}.*", "--type", event_type)
    arguments = ("listen", "--forward-to", handler.url(), "--since", since, *types)
    listener = Service("listen", arguments, shell.environment, tmp_path / "listen.log")
    listener.start()
    try:
        listener.wait_for(lambda line: "secret" in line, START_SECONDS, "listens")
        new = send()
        listener.wait_for(lambda line: line.get("receipt_id") == new, START_SECONDS, "forwards a new event")
    finally:
        listener.signal(signal.SIGINT)
        listener.wait()
    assert [each.values("relay-receipt-id")[0] for each in handler.requests] == [first, second, new]
    assert erased in listener.log.read_text()


def test_since_continues_after_an_outage(shell, send, handler, tmp_path):
    receipt = send()
    page = httpx.post(f"{shell.environment['RELAY_URL']}/v1/listen", json={"receipt_id": receipt}).json()
    listed = {"receipt_id": receipt, "journal_pos": page["data"][0]["position"], "type": "a", "source": "a"}
    no_organizations = {"data": [], "next_cursor": None}
    replies = [no_organizations, page, None, {"data": [listed], "next_cursor": None}, None, page]

    def unreliable_relay(peer):
        peer.read_request()
        if replies and (reply := replies.pop(0)):
            body = json.dumps(reply).encode()
            headers = f"Connection: close\r\nContent-Type: application/json\r\nRelay-Version: {__version__}"
            peer.send(f"HTTP/1.1 200 OK\r\n{headers}\r\n\r\n".encode() + body)
        peer.socket.close()

    with ScriptedServer(unreliable_relay) as server:
        environment = shell.environment | {"RELAY_URL": server.url("")}
        arguments = ("listen", "--forward-to", handler.url(), "--since", "1h")
        listener = Service("listen", arguments, environment, tmp_path / "listen.log")
        listener.start()
        try:
            listener.wait_for(lambda line: line.get("receipt_id") == receipt, START_SECONDS, "forwards the event")
        finally:
            listener.signal(signal.SIGINT)
            listener.wait()
    assert [each.values("relay-receipt-id") for each in handler.requests] == [[receipt]]


def test_stored_events_are_bounded_and_end_where_new_ones_start(relay, send, event_type):
    with httpx.Client(base_url=relay.url) as http:
        client, receipts = ApiClient(http), [send(), send()]
        last = client.call("POST", "/v1/listen", body={})["next_after"]
        send()
        assert receipts_since(client, [event_type], "2020-01-01", {"next_after": last}, limit=2) == receipts
        with pytest.raises(CommandFailed):
            receipts_since(client, [event_type], "2020-01-01", {"next_after": last}, limit=1)


class Terminal:
    """A shell with job control on a pseudo-terminal."""

    def __init__(self, master):
        self.master, self.unread = master, b""

    def type(self, text):
        os.write(self.master, text.encode())

    def expect(self, pattern):
        while not (found := re.search(pattern.encode(), self.unread)):
            assert select.select([self.master], [], [], START_SECONDS)[0], self.unread
            self.unread += os.read(self.master, 65_536)
        self.unread = self.unread[found.end() :]
        return found

    @property
    def echoes(self):
        return bool(termios.tcgetattr(self.master)[3] & termios.ECHO)

    async def is_captured(self):
        return not self.echoes


@contextmanager
def terminal_with_job(shell, command):
    """Start a background job in dash, which unlike bash does not repair the terminal after a job."""
    master, slave = pty.openpty()
    start = ["sh", "-c", f"exec dash -i <{os.ttyname(slave)} >{os.ttyname(slave)} 2>&1"]
    with subprocess.Popen(start, env={**shell.environment, "PS1": "ready> "}, start_new_session=True) as process:
        terminal, job = Terminal(master), None
        try:
            terminal.type(f"{command} & echo job=$!.\n")
            job = int(terminal.expect(r"job=(\d+)\.")[1])
            yield terminal, job
        finally:
            if job:
                with suppress(ProcessLookupError):
                    os.kill(job, signal.SIGKILL)
            process.kill()
            os.close(master)
            os.close(slave)


@pytest.mark.requires_tool("dash")
async def test_key_repeats_the_last_event_and_job_control_keeps_the_terminal_usable(shell, send, handler, event_type):
    command = f"{RELAY} listen --forward-to {handler.url()} --type {event_type}"
    with terminal_with_job(shell, command) as (terminal, job):
        terminal.expect("whsec_")
        terminal.expect(send())
        assert terminal.echoes

        terminal.type("fg\n")
        await eventually(terminal.is_captured, START_SECONDS, "the listener reads keys")
        last = send()
        terminal.expect(last)
        terminal.type("r")
        terminal.expect(last)

        terminal.type("\x1a")
        terminal.expect("Stopped")
        assert terminal.echoes
        terminal.type("bg; echo resumed=$?\n")
        terminal.expect("resumed=0")
        terminal.expect(send())
        assert terminal.echoes

        terminal.type("fg; echo code=$?\n")
        await eventually(terminal.is_captured, START_SECONDS, "the listener reads keys again")
        os.kill(job, signal.SIGTERM)
        terminal.expect("code=143")
        assert terminal.echoes
    assert len(handler.requests) == 4


def test_own_format_says_which_option_it_needs(shell, send, handler, add_endpoint):
    hmac = {"header": "X-Sig", "key_encoding": "hex", "signed_text": "{header:X-Team}{body}"}
    add_endpoint("none", hmac=hmac, headers={"X-Team": "a"})
    receipt, options = send(), ("--secret", "abcd", "--header", "X-Team:a")
    assert b"--secret-file" in listen(shell, handler, receipt).stderr
    assert b"--header" in listen(shell, handler, receipt, *options[:2]).stderr
    listen(shell, handler, receipt, *options)
    listen(shell, handler, receipt, *options, "--signature", "stripe")
    assert [len(each.values("x-sig")) for each in handler.requests] == [0, 0, 1, 0]


def test_a_redirect_shows_its_target(shell, send):
    redirect = b"HTTP/1.1 307 Temporary Redirect\r\nLocation: /sign-in\r\nContent-Length: 0\r\n\r\n"
    with ScriptedServer(responding(redirect)) as server:
        assert records(listen(shell, server, send()))[-1]["location"] == "/sign-in"


def test_a_name_under_localhost_is_loopback(shell, send, handler):
    host = f"shop.localhost:{handler.port}"
    assert shell.run("listen", "--forward-to", f"http://{host}/", "--receipt", send()).returncode == 0
    assert handler.requests[0].values("host") == [host]
