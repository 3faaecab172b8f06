"""Credentials that a receiver echoes are redacted from every part of its response."""

import json
from base64 import b64encode
from urllib.parse import quote

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.delivery.attempt import snippet_text
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.transformations.script import Script, Transformed
from relay.transports.http.redaction import build_redactor
from relay.transports.http.request import build, prepare
from relay.transports.redaction import MIN_PREFIX_LENGTH, MessageRedactor, Redactor
from relay.transports.transformed import TransformedDestination
from tests.support.deliveries import changed
from tests.transports.samples import CLAIMED, DESTINATION, ENTROPY, TIMESTAMP

TOKEN, PASSWORD = "t0ken-of-the-url", "p%40ssw0rd-of-the-url"
BEARER, BASIC, API_KEY = "bearer.of-the-header", "dXNlcjpvcGVuIHNlc2FtZQ==", "key-of-the-header"
WITH_CREDENTIALS = changed(
    DESTINATION,
    url=f"https://example.com/hook?token={TOKEN}&p={PASSWORD}&v=1",
    headers=(("Authorization", f"Bearer {BEARER}"), ("X-Other", f"Basic {BASIC}"), ("X-Api-Key", API_KEY)),
)
PREVIOUS = DESTINATION.previous_secret
assert PREVIOUS is not None
VALUES = [
    TOKEN,
    PASSWORD,
    "p@ssw0rd-of-the-url",
    BEARER,
    BASIC,
    "open sesame",
    API_KEY,
    DESTINATION.secret.expose(),
    PREVIOUS.expose(),
]


def read(body: bytes, destination: Destination = WITH_CREDENTIALS) -> SendResult:
    prepared = prepare(destination, user_agent="Relay/1.2.3", timeout_seconds=10.0)
    return prepared.read(SendResult(500, snippet=body))


@pytest.mark.parametrize("value", VALUES)
def test_echoed_credential_is_redacted(value: str) -> None:
    echo = f"bad request: {value} ({value}): what is {value}".encode()
    assert read(echo).snippet == b"bad request: *** (***): what is ***"


@pytest.mark.parametrize("value", VALUES)
def test_truncated_credential_is_redacted(value: str) -> None:
    for length in range(MIN_PREFIX_LENGTH, len(value)):
        assert read(b"who is " + value[:length].encode()).snippet == b"who is ***"


@pytest.mark.parametrize("value", VALUES)
@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32-le"])
def test_credential_in_utf16_or_utf32_is_redacted(value: str, encoding: str) -> None:
    """NUL characters are removed before storage, which would turn a UTF-16 credential into plain text."""
    for echo in (f"who is {value}?", f"who is {value[:-1]}"):
        stored = snippet_text(read(echo.encode(encoding)).snippet)
        assert stored.removesuffix("?") == "who is ***"


@pytest.mark.parametrize("profile", [each for each in SignatureProfile if each is not SignatureProfile.NONE])
def test_echoed_request_is_stored_without_credentials_or_signature(
    profile: SignatureProfile,
) -> None:
    destination = changed(WITH_CREDENTIALS, signature=profile)
    prepared = prepare(destination, user_agent="Relay/1.2.3", timeout_seconds=10.0)
    request = build(CLAIMED._replace(sign_with_previous=True), prepared, timestamp=TIMESTAMP, entropy=ENTROPY)
    unsigned = build(CLAIMED, prepare(changed(destination, signature=SignatureProfile.NONE), user_agent="Relay/1.2.3",
                                      timeout_seconds=10.0), timestamp=TIMESTAMP, entropy=ENTROPY)  # fmt: skip
    echo = "".join(f"{name}: {value}\n" for name, value in request.headers)
    stored = prepared.read(SendResult(200, snippet=echo.encode())).snippet.decode()
    assert not [value for value in VALUES if value in stored]
    signed = dict(set(request.headers) - set(unsigned.headers))
    signature = ",".join(value for name, value in signed.items() if "signature" in name.lower())
    assert signature
    pieces = signature.replace(" ", ",").split(",")
    assert not [piece for piece in pieces if len(piece) > 40 and piece in stored]
    assert "Relay-Event-Type: invoice.paid" in stored


@pytest.mark.parametrize(
    "url",
    [
        "https://hooks.slack.com/services/T000/B000/t0ken-of-the-path",
        "https://discord.com/api/webhooks/123456/t0ken-of-the-path?wait=true",
        "https://api.telegram.org/bot123456:t0ken-of-the-path/sendMessage",
    ],
)
def test_path_token_of_known_service_is_redacted(url: str) -> None:
    destination = changed(WITH_CREDENTIALS, url=url)
    prepared = prepare(destination, user_agent="", timeout_seconds=10.0)
    assert "t0ken" not in prepared.display_url
    assert prepared.display_url.startswith(url.partition("t0ken")[0])
    assert read(f"no such place: {url}".encode(), destination).snippet.startswith(b"no such place: https://")
    assert b"t0ken" not in read(f"no such place: {url}".encode(), destination).snippet


@pytest.mark.parametrize(
    "signature", ["v1=" + "0a" * 32, "v1," + "aB3+" * 10 + "/x9=", "sha256=" + "f1" * 32, "t=1,v1=" + "9" * 64]
)
def test_truncated_signature_is_redacted(signature: str) -> None:
    """The missing characters could be guessed."""
    prefix = max(signature.find(each) + len(each) for each in ("v1=", "v1,", "sha256=") if each in signature)
    for length in range(prefix + 8, len(signature) + 1):
        assert read(f"got {signature[:length]}".encode()).snippet == f"got {signature[:prefix]}***".encode()


def test_response_without_credentials_is_unchanged() -> None:
    ordinary = [b"", b"ok", b"\xff\xfe", b'{"v":1,"error":"Bearer token expected"}', b"v1=abc sha256=", b"x" * 4096]
    for body in ordinary:
        result = SendResult(500, snippet=body)
        assert prepare(WITH_CREDENTIALS, user_agent="", timeout_seconds=10.0).read(result) is result


def test_short_header_and_query_values_are_not_redacted() -> None:
    destination = changed(WITH_CREDENTIALS, url="https://example.com/?v=1&mode=test", headers=(("X-Env", "prod"),))
    echo = b"v=1, mode=test: not in production"
    assert read(echo, destination).snippet == echo


def test_result_without_response_is_unchanged() -> None:
    result = SendResult(error_class=ErrorClass.CONNECT_REFUSED, detail="refused")
    assert prepare(WITH_CREDENTIALS, user_agent="", timeout_seconds=10.0).read(result) is result


ALPHABET = st.text("ab", min_size=0, max_size=40)


@settings(max_examples=300)
@given(ALPHABET, st.text("ab", min_size=MIN_PREFIX_LENGTH + 1, max_size=20))
def test_no_full_or_truncated_value_survives(body: str, value: str) -> None:
    stored = Redactor([value]).redact(SendResult(500, snippet=body.encode(), detail=body))
    assert value.encode() not in stored.snippet
    assert value not in stored.detail
    assert not [cut for cut in range(MIN_PREFIX_LENGTH, len(value)) if stored.snippet.endswith(value[:cut].encode())]


def test_redactor_repr_hides_values() -> None:
    assert "a-credential" not in f"{Redactor(['a-credential'])!r}"


def test_prepared_destination_repr_hides_secret() -> None:
    destination = changed(WITH_CREDENTIALS, secret=Secret("whsec_" + "S" * 43 + "="))
    assert "SSSS" not in repr(prepare(destination, user_agent="", timeout_seconds=10.0))


@pytest.mark.parametrize("token", ["abc123", "ab12"])
@pytest.mark.parametrize("slash", ["/", "\\/", "%2F"])
def test_short_path_token_is_redacted_from_an_echoed_path(token: str, slash: str) -> None:
    path = f"/hooks/catch/1/{token}"
    redactor = build_redactor(changed(DESTINATION, url=f"https://example.com{path}"))
    snippet = redactor.redact(SendResult(snippet=f"No {path.replace('/', slash)} here".encode())).snippet
    assert snippet.endswith(b"*** here")
    assert token.encode() not in snippet


@pytest.mark.parametrize("cut", [0, 1, 20])
def test_echoed_ed25519_signatures_are_masked(cut):
    destination = changed(WITH_CREDENTIALS, signature=SignatureProfile.ED25519, secret=Secret("whsk_" + "A" * 43 + "="))
    prepared = prepare(destination, user_agent="Relay/1.2.3", timeout_seconds=10.0)
    echo = dict(build(CLAIMED, prepared, timestamp=TIMESTAMP, entropy=ENTROPY).headers)["webhook-signature"].encode()
    assert prepared.read(SendResult(200, snippet=echo[: len(echo) - cut])).snippet == b"v1a,*** v2a,***"


@pytest.mark.parametrize(
    ("encoded", "echo"), [("c2tfbGl2ZV8xMjM0Og==", b"sk_live_1234"), ("not base64", b"not base64")]
)
def test_key_sent_as_basic_credentials_is_redacted(encoded, echo):
    destination = changed(DESTINATION, headers=(("Authorization", f"Basic {encoded}"),))
    assert read(b"who is " + echo + b"?", destination).snippet == b"who is ***?"


SECRET = 'hunter2/"horse"+staple'
CARRIERS = [SECRET, f"Bearer {SECRET}", f"Basic {b64encode(f'ada:{SECRET}'.encode()).decode()}"]


def read_scripted(body, *, variables=None, headers=None, url=DESTINATION.url, destination=DESTINATION, customer=False):
    prepared = prepare(destination, user_agent="", timeout_seconds=10.0)
    output = Transformed("POST", url, headers or {}, b"{}")
    scripted = TransformedDestination(destination, prepared, Script("", variables or {}, customer), output)
    return scripted.read(SendResult(401, snippet=body.encode())).snippet


@pytest.mark.parametrize("echo", [SECRET, quote(SECRET, safe=""), json.dumps(SECRET)[1:-1]])
@pytest.mark.parametrize("value", CARRIERS)
def test_endpoint_headers_script_headers_and_variables_are_masked_alike(value, echo):
    for source in (
        {"destination": changed(DESTINATION, headers=(("X-A", value),))},
        {"headers": {"X-A": value}},
        {"variables": {"A": value}},
    ):
        assert read_scripted(f"invalid {echo}!", **source) == b"invalid ***!"


@pytest.mark.parametrize(
    "source",
    [
        {"url": "https://example.com/hook?a=open-sesame"},
        {"url": "https://example.com/hook/open-sesame"},
        {"headers": {"Cookie": "a=1; session=open-sesame"}},
        {"variables": {"A": "open-sesame"}, "destination": changed(DESTINATION, headers=(("X-A", "open-se"),))},
    ],
)
def test_secret_within_a_scripts_request_is_masked(source):
    assert read_scripted("invalid open-sesame!", **source) == b"invalid ***!"


@pytest.mark.parametrize("fragment", ["sk_1", "K_1-ZEBRA", "1-zebra-crossing", "ossing", "url-pass", "p@ssw0"])
def test_fragments_are_masked_in_a_scripts_message(fragment):
    redactor = MessageRedactor(["Bearer sk_1-zebra-crossing"], "https://example.com/hook?a=url-password&b=p%40ssw0rd")
    assert redactor.redact(f"unexpected '{fragment}' at example.com") == "unexpected '***' at example.com"


@pytest.mark.parametrize("guess", ["o", "x"])
def test_customers_value_cannot_uncover_the_organizations_credential(guess):
    overlapping, header = f"the-invalid-token-is:{guess}", ("X-A", "open-sesame")
    with_own_header = changed(DESTINATION, headers=(header, ("X-B", overlapping)), portal_fields=("key:header:x-b",))
    for source in (
        {"destination": changed(DESTINATION, headers=(header,)), "variables": {"A": overlapping}, "customer": True},
        {"destination": with_own_header},
    ):
        assert read_scripted("the-invalid-token-is:open-sesame!", **source) == b"the-invalid-token-is:***!"
