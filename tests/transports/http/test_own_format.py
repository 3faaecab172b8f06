"""Other senders' formats, declared as data, are reproduced byte for byte."""

import hmac
import time

import pytest
from standardwebhooks import Webhook

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import SendResult
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.own_format import ALWAYS_SENT
from relay.domain.transformations.script import Script, Transformed
from relay.transports.http.handler import redact_echo
from relay.transports.http.request import build, prepare
from relay.transports.transformed import TransformedDestination
from tests.support.deliveries import changed
from tests.transports.samples import BODY, CLAIMED, DESTINATION, ENTROPY

NOW = 1_700_000_000
HMAC = {"header": "X-Mac"}
OUTPOST = {"prefix": "v0=", "rotation": "shared_prefix", "timestamp_header": "X-Time"}
TIMED = {"timestamp_prefix": "t=", "signed_text": "{timestamp}.{body}"}
ISO = "2023-11-14T22:13:20Z"


def prepared(**options):
    options = {"secret": Secret("new"), "previous_secret": Secret("old"), "signature": SignatureProfile.NONE} | options
    return prepare(changed(DESTINATION, **options), user_agent="Relay", timeout_seconds=1)


def request(target, now=NOW, **claim):
    claimed = CLAIMED._replace(**{"endpoint_revision": DESTINATION.revision, "sign_with_previous": False} | claim)
    return target.request(claimed, timestamp=now, entropy=ENTROPY)


def mac(secret, start, body=BODY):
    return hmac.digest(secret.encode(), start.encode() + body, "sha256").hex()


FORMATS = {
    "outpost": (OUTPOST | {"timestamp_format": "iso8601"}, "", "v0=NEW", "v0=NEW,OLD", ISO),
    "older outpost": (OUTPOST | TIMED, f"{NOW}.", f"t={NOW},v0=NEW", f"t={NOW},v0=NEW,OLD", str(NOW)),
    "outpost with milliseconds": (
        OUTPOST | TIMED | {"timestamp_header_format": "milliseconds"},
        f"{NOW}.",
        f"t={NOW},v0=NEW",
        f"t={NOW},v0=NEW,OLD",
        f"{NOW}000",
    ),
    "simple convoy": ({}, "", "NEW", "OLD", None),
    "advanced convoy": (
        TIMED | {"prefix": "v1=", "separator": ",", "signed_text": "{timestamp},{body}"},
        f"{NOW},",
        f"t={NOW},v1=NEW",
        f"t={NOW},v1=NEW,v1=OLD",
        None,
    ),
    "one item": (
        TIMED | {"separator": ";", "timestamp_format": "iso8601"},
        f"{ISO}.",
        f"t={ISO};NEW",
        f"t={ISO};OLD",
        None,
    ),
    "time as a header": (
        {"timestamp_header": "X-Time", "timestamp_format": "milliseconds", "signed_text": "{header:x-time}{body}"},
        f"{NOW}000",
        "NEW",
        "OLD",
        f"{NOW}000",
    ),
}


@pytest.mark.parametrize("name", FORMATS)
def test_header_before_and_during_a_rotation(name):
    declared, start, usual, rotating, timestamp = FORMATS[name]
    for is_rotating, layout in ((False, usual), (True, rotating)):
        headers = dict(request(prepared(hmac=HMAC | declared), sign_with_previous=is_rotating).headers)
        assert headers["X-Mac"] == layout.replace("NEW", mac("new", start)).replace("OLD", mac("old", start))
        assert headers.get("X-Time") == timestamp


@pytest.mark.parametrize("profile", [each for each in SignatureProfile if each is not SignatureProfile.ED25519])
def test_format_only_adds_headers(profile):
    options = {"signature": profile, "secret": Secret("whsec_" + "ab" * 32), "previous_secret": None}
    plain = request(prepared(**options))
    assert plain == build(CLAIMED, prepared(**options), timestamp=NOW, entropy=ENTROPY)
    assert {name.lower() for name, _ in plain.headers} >= ALWAYS_SENT
    assert request(prepared(**options, hmac=HMAC)).headers[:-1] == plain.headers
    labeled = request(prepared(**options, event_id_header="X-Id"), forwarded=(("x-id", "the vendor's"),))
    assert labeled.headers == (*plain.headers, ("X-Id", CLAIMED.event_id))


@pytest.mark.parametrize(
    ("secret", "is_base64"),
    [("x", False), (" clé ", False), ("whsec_a-b", False), ("whsec_abcd", True), ("abcd1234", True)],
)
def test_existing_secret_signs_both_formats(secret, is_base64):
    target = prepared(hmac=HMAC, secret=Secret(secret), signature=SignatureProfile.STANDARD)
    headers = dict(request(target, int(time.time()), payload=b"{}").headers)
    assert headers["X-Mac"] == mac(secret, "", b"{}")
    assert Webhook(secret if is_base64 else secret.encode()).verify(b"{}", headers) == {}


def test_scripts_output_is_signed_as_sent():
    text = "{url} {header:X-Id} {header:X-Type} {header:X-Nonce} {header:Content-Type} {body}"
    target = prepared(hmac=HMAC | {"signed_text": text}, event_id_header="X-Id", event_type_header="X-Type")
    output = Transformed(
        "PUT", "https://example.com/b?c", {"x-type": "paid", "X-Nonce": "é", "Content-Type": "a/b"}, b"hi"
    )
    headers = dict(request(TransformedDestination(DESTINATION, target, Script(code=""), output)).headers)
    assert headers["X-Mac"] == mac("new", f"{output.url} {CLAIMED.event_id} paid é a/b ", b"hi")
    assert "X-Type" not in headers


def test_echoed_signatures_are_redacted():
    target = prepared(hmac=HMAC | OUTPOST)
    sent = request(target, sign_with_previous=True)
    echo = SendResult(401, snippet=f"{mac('new', '')} or {mac('old', '')[:20]}".encode())
    assert redact_echo(target.read(echo), sent.credentials).snippet == b"*** or ***"


def test_uppercase_hex_and_time_with_milliseconds():
    declared = HMAC | TIMED | {"encoding": "hex_uppercase", "timestamp_format": "iso8601_milliseconds"}
    stamp = "2023-11-14T22:13:20.000Z"
    assert dict(request(prepared(hmac=declared)).headers)["X-Mac"] == f"t={stamp},{mac('new', f'{stamp}.').upper()}"
