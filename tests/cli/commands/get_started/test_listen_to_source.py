"""`relay sources test` and `relay listen --source` together reach a handler that was written for the vendor."""

import hmac
import signal
from base64 import b64encode

import pytest
import stripe

from tests.cli.commands.get_started.listening import handler, listen, records
from tests.cli.commands.resources.source_commands import URL, shell, sources
from tests.cli.conftest import Shell
from tests.support.installation import START_SECONDS, Service

__all__ = ["handler", "shell"]

SECRET = "whsec_live"


def stripe_event(request, secret):
    return stripe.Webhook.construct_event(request.body, *request.values("stripe-signature"), secret)


def test_admin_gets_the_sources_signature_and_a_read_key_only_its_own(shell, handler):
    sources(shell, "create pay --provider stripe --secret-file -", SECRET.encode())
    receipt = sources(shell, "test pay --type invoice.paid --timeout 0")["receipt_id"]
    assert shell.run("listen", str(handler.port), "pay", "--receipt", receipt).returncode == 0
    assert stripe_event(handler.requests[0], SECRET).type == "invoice.paid"
    assert handler.requests[0].values("relay-test") == ["true"]

    key = shell.run_json("keys", "create", "reader", "--scope", "read")["secret"]
    reader = Shell(RELAY_URL=shell.environment["RELAY_URL"], RELAY_API_KEY=key)
    ready, _ = records(listen(reader, handler, receipt, "--source", "pay"))
    stripe_event(handler.requests[1], ready["secret"])
    with pytest.raises(stripe.SignatureVerificationError):
        stripe_event(handler.requests[1], SECRET)


def test_stripes_library_verifies_a_thin_test_event(shell, handler):
    sources(shell, "create thin --provider stripe --secret-file -", SECRET.encode())
    receipt = sources(shell, "test thin --type v1.invoice.paid --timeout 0")["receipt_id"]
    assert shell.run("listen", str(handler.port), "thin", "--receipt", receipt).returncode == 0
    (request,) = handler.requests
    client = stripe.StripeClient("sk_test_unused")
    event = client.parse_event_notification(request.body, *request.values("stripe-signature"), SECRET)
    assert (event.type, event.related_object.type) == ("v1.invoice.paid", "invoice")


def test_plain_listener_signs_as_the_vendor_with_a_short_secret(shell, handler):
    sources(shell, f"create code --provider github --forward-to {URL} --secret-file -", b"live")
    receipt = sources(shell, "test code - --type push --timeout 0", b'{"ref": "main"}')["receipt_id"]
    assert listen(shell, handler, receipt, "--secret", "abc", "-H", "Host:app.test").returncode == 0
    (request,) = handler.requests
    assert request.values("x-hub-signature") == ["sha1=" + hmac.digest(b"abc", b'{"ref": "main"}', "sha1").hex()]
    assert (request.values("x-github-event"), request.values("host")) == (["push"], ["app.test"])


def test_signed_url_is_the_one_that_the_handler_sees(shell, handler):
    sources(shell, "create till --provider square --secret-file -", b"live")
    receipt = sources(shell, "test till --query a=b --timeout 0")["receipt_id"]
    assert shell.run("listen", f"a:b@127.0.0.1:{handler.port}", "till", "--receipt", receipt).returncode == 0
    (request,) = handler.requests
    digest = hmac.digest(b"live", handler.url("/?a=b").encode() + request.body, "sha256")
    assert request.values("x-square-hmacsha256-signature") == [b64encode(digest).decode()]
    assert (request.line.split()[1], request.values("authorization")) == ("/?a=b", ["Basic YTpi"])


@pytest.mark.slow
@pytest.mark.parametrize(("name", "options", "wanted"), [("one", (), "a"), ("two", ("-e", "b,c"), "b")])
def test_listener_gets_the_handlers_events_unless_it_names_types(shell, handler, tmp_path, name, options, wanted):
    for each in (f"{name}-other", name):
        sources(shell, f"create {each} --provider token --forward-to {URL}")
    shell.run_json("endpoints", "update", name, "--type", "token.a")
    sources(shell, f"test {name}-other --type {wanted} --timeout 0")
    stored = {each: sources(shell, f"test {name} --type {each} --timeout 0")["receipt_id"] for each in "ab"}
    arguments = ("listen", "-f", handler.url(), "--source", name, "--since", "1h", *options)
    listener = Service("listen", arguments, shell.environment, tmp_path / "listen.log")
    listener.start()
    try:
        listener.wait_for(lambda line: "secret" in line, START_SECONDS, "listens")
        new = sources(shell, f"test {name} --type {wanted} --timeout 0")["receipt_id"]
        listener.wait_for(lambda line: line.get("receipt_id") == new, START_SECONDS, "forwards a new event")
    finally:
        listener.signal(signal.SIGINT)
        listener.wait()
    assert [each.values("relay-receipt-id")[0] for each in handler.requests] == [stored[wanted], new]
    assert sources(shell, f"show {name}")["last_event"] is None
