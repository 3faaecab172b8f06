"""Test `relay endpoints test-format`, and the guide's formats for Outpost and Convoy.

The signatures were computed by Outpost's signature.go at f67ae011, and by Convoy's pkg/signature at 2b60cc652.
"""

import json

import pytest

from relay.domain.endpoints.own_format import parse_format
from relay.domain.vendors.request import VendorRequest
from tests.support.doc_blocks import block

GUIDE = "docs/guides/replace-your-sender.md"
BODY, TIME = '{"invoice":"in_1042","note":"<é>"}'.encode(), 1798605137

OUTPOST = json.loads(block(GUIDE, '    "header": "x-outpost').text)
OUTPOST_SECRETS = ["whsec_" + "a" * 64, "whsec_" + "b" * 64]
OUTPOST_NEW = "4179bca1e7ba2ad39e4b0fac57a1aaf8d6b98f627fde6a0f1f6fa29edb97185c"
OUTPOST_OLD = "4a4395be0d3653bf78b2880072fcca8ec920dba6833fe8f65c15b1d53bc54dde"
OUTPOST_HEADERS = {"x-outpost-timestamp": "2026-12-30T04:32:17Z", "x-outpost-event-id": "e", "x-outpost-topic": "t"}

CONVOY = json.loads(block(GUIDE, '    "header": "X-Convoy').text)
SIMPLE_CONVOY = CONVOY | {"hmac": {"header": CONVOY["hmac"]["header"]}}
CONVOY_SECRETS = ["o" * 25, "n" * 25]
CONVOY_OLD = "91168b358f9fc8c0b48c6e9451edd66cb5a0619812141a9b071c0980b097b0f7"
CONVOY_NEW = "64479af5c3cb9a9a200113e6e9fa2028944abb8f9f63078c4e462e83cc9ee18a"
CONVOY_SIMPLE = "f5e505b806fce971faee7cf997a2023a0324beb824b7f237ea207f21d2703b55"
CONVOY_HEADERS = {"x-convoy-idempotency-key": "e"}


@pytest.fixture
def check(offline, tmp_path):
    def run(fields, headers, secret):
        files = tmp_path / "format.json", tmp_path / "request.http"
        files[0].write_text(json.dumps(fields))
        files[1].write_bytes("".join(f"{name}: {text}\n" for name, text in headers.items()).encode() + b"\n" + BODY)
        return offline.run("endpoints", "test-format", *map(str, files), "--secret-file", "-", stdin=secret.encode())

    return run


@pytest.mark.parametrize(
    ("fields", "secrets", "others", "signature"),
    [
        (OUTPOST, OUTPOST_SECRETS[:1], OUTPOST_HEADERS, f"v0={OUTPOST_NEW}"),
        (OUTPOST, OUTPOST_SECRETS, OUTPOST_HEADERS, f"v0={OUTPOST_NEW},{OUTPOST_OLD}"),
        (CONVOY, CONVOY_SECRETS[1:], CONVOY_HEADERS, f"t={TIME},v1={CONVOY_NEW}"),
        (CONVOY, CONVOY_SECRETS, CONVOY_HEADERS, f"t={TIME},v1={CONVOY_OLD},v1={CONVOY_NEW}"),
        (SIMPLE_CONVOY, CONVOY_SECRETS[1:], CONVOY_HEADERS, CONVOY_SIMPLE),
    ],
)
def test_guides_formats_reproduce_the_senders_headers(check, fields, secrets, others, signature):
    scheme = parse_format(fields["hmac"])
    headers = others | {scheme.header: signature}
    assert set(scheme.sign(VendorRequest("POST", "", (), BODY), secrets, TIME)) <= headers.items()
    for secret in secrets:
        done = check(fields, headers, secret)
        assert json.loads(done.stdout) == {"matches": True, "differences": [], "other_headers": []}
        assert done.returncode == 0


@pytest.mark.parametrize("rotation", [None, "single", "list"])
def test_warns_of_a_second_signature_that_the_format_does_not_ask_for(check, rotation):
    fields = {"hmac": CONVOY["hmac"] | {"rotation": rotation}}
    done = check(fields, {"X-Convoy-Signature": f"t={TIME},v1={CONVOY_NEW}"}, CONVOY_SECRETS[1])
    assert (done.returncode, bool(done.stderr)) == (0, rotation is None)


def test_mismatch_fails_with_a_suggestion(check):
    headers = CONVOY_HEADERS | {"X-Convoy-Signature": f"t={TIME},v1={CONVOY_NEW}"}
    done = check(SIMPLE_CONVOY, headers, CONVOY_SECRETS[1])
    assert done.returncode == 1
    assert json.loads(done.stdout)["differences"][0]["suggestion"] == {"signed_text": "{timestamp},{body}"}


@pytest.mark.parametrize(
    "fields",
    [
        [],
        {"header": "X"},
        {"hmac": {}},
        {"hmac": {"header": "X", "signed_text": 1}},
        {"hmac": {"header": "X", "signed_text": "{url}{body}"}},
    ],
)
def test_unusable_format_is_a_usage_error(check, fields):
    assert check(fields, {"X": "0"}, "secret").returncode == 2
