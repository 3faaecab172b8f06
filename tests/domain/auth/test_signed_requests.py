"""Verifying signed incoming requests."""

import hashlib
import hmac
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.auth.signed_requests import (
    WINDOW_SECONDS,
    InvalidSignature,
    RequestSignature,
    derived_idempotency_key,
    parse_signature,
    unsigned_parts_fingerprint,
)
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import Signer, create_signer

SECRET = "whsec_" + "k" * 44
NOW = 1_800_000_000.0
AT = str(int(NOW))


def mac(body: bytes, *, secret: str = SECRET, at: str = AT) -> str:
    """Compute the signature using only the standard library."""
    return hmac.new(secret.encode(), at.encode() + b"." + body, hashlib.sha256).hexdigest()


def signer(secret: str = SECRET) -> Signer:
    return create_signer(SignatureProfile.RELAY, (Secret(secret),))


def parse(signature: str, *, at: str = AT, now: float = NOW) -> RequestSignature:
    return parse_signature("billing", at, signature, now)


@given(st.binary())
def test_signature_is_valid_only_for_its_body_and_secret(body: bytes) -> None:
    signed = parse(f"v1={mac(body)}")
    assert signed.is_valid(signer(), body)
    assert not signed.is_valid(signer(), body + b"\n")
    assert not signed.is_valid(signer(SECRET + "x"), body)


def test_relays_own_signature_is_valid() -> None:
    sent = dict(signer().headers(int(NOW), UUID(int=7), "a", b"{}"))
    assert parse_signature("billing", sent["Relay-Timestamp"], sent["Relay-Signature"], NOW).is_valid(signer(), b"{}")


@given(st.binary(min_size=1), st.integers(min_value=0), st.integers(0, 7))
def test_flipped_bit_invalidates_signature(body: bytes, index: int, bit: int) -> None:
    index %= len(body)
    flipped = body[:index] + bytes([body[index] ^ 1 << bit]) + body[index + 1 :]
    assert not parse(f"v1={mac(body)}").is_valid(signer(), flipped)


@pytest.mark.parametrize("signature", ["v1={c},v1={o}", "v1={o},v1={c}", "v1={o}, v1={c}", "v2=x,v1={c}", "v1={C}"])
def test_one_valid_signature_among_several_is_enough(signature: str) -> None:
    valid, other = mac(b"{}"), mac(b"[]")
    assert parse(signature.format(c=valid, o=other, C=valid.upper())).is_valid(signer(), b"{}")


@pytest.mark.parametrize("offset", [-WINDOW_SECONDS, 0, WINDOW_SECONDS])
def test_timestamp_within_window_is_accepted(offset: int) -> None:
    assert parse(f"v1={mac(b'')}", now=NOW + offset).source == "billing"


@pytest.mark.parametrize("offset", [-WINDOW_SECONDS - 1, WINDOW_SECONDS + 1, -1e9, 1e9])
def test_timestamp_outside_window_is_rejected(offset: float) -> None:
    with pytest.raises(InvalidSignature, match=f"(?=.*Relay-Timestamp)(?=.*{WINDOW_SECONDS})"):
        parse(f"v1={mac(b'')}", now=NOW + offset)


@pytest.mark.parametrize("at", ["", "0", "-5", "1.8e9", "0" + AT, f" {AT}", f"{AT} ", f"{AT}, {AT}", "1" * 13, "١٢٣"])
def test_noncanonical_timestamp_is_rejected(at: str) -> None:
    with pytest.raises(InvalidSignature, match="Relay-Timestamp"):
        parse("v1=" + "0" * 64, at=at)


INVALID_SIGNATURES = ["", "v1=", "v1=" + "0" * 63, "v1=" + "0" * 65, "0" * 64, "v2=" + "0" * 64, "v1=é"]


@pytest.mark.parametrize("signature", INVALID_SIGNATURES)
def test_malformed_signature_is_rejected(signature: str) -> None:
    with pytest.raises(InvalidSignature, match="Relay-Signature"):
        parse(signature)


def test_number_of_signatures_is_limited() -> None:
    many = ",".join(["v1=" + "0" * 64] * 1000)
    assert len(parse(many).macs) == 8


@given(st.binary(), st.binary())
def test_digest_depends_only_on_timestamp_and_body(one: bytes, other: bytes) -> None:
    signed, again = parse(f"v1={mac(one)}"), parse(f"v1={mac(one)},v1={mac(other)}")
    assert signed.digest(one) == again.digest(one)
    assert (signed.digest(one) == signed.digest(other)) == (one == other)
    assert signed.digest(one) != parse("v1=" + "0" * 64, at=str(int(AT) + 1)).digest(one)


def test_digest_and_fingerprint_match_the_hashes_that_are_already_stored() -> None:
    signed_text = f"{AT}.".encode() + hashlib.sha256(b"{}").digest()
    assert parse(f"v1={mac(b'{}')}").digest(b"{}") == hashlib.sha256(signed_text).digest()
    assert unsigned_parts_fingerprint("/v1/events", None, "paid") == hashlib.sha256(b"/v1/events\0\0paid").digest()


PARTS = st.text(st.characters(codec="ascii", exclude_characters="\0"))


@given(st.tuples(PARTS, PARTS, PARTS), st.tuples(PARTS, PARTS, PARTS))
def test_fingerprint_depends_on_path_key_and_type(one: tuple[str, str, str], other: tuple[str, str, str]) -> None:
    assert (unsigned_parts_fingerprint(*one) == unsigned_parts_fingerprint(*other)) == (one == other)


def test_derived_key_cannot_collide_with_senders_key() -> None:
    names = [
        derived_idempotency_key(b"\x01"),
        derived_idempotency_key(b"\x01", 0),
        derived_idempotency_key(b"\x01", 1),
        derived_idempotency_key(b"\x02"),
    ]
    assert len(set(names)) == 4
    assert all(" " in name for name in names)


@pytest.mark.parametrize("change", [{"body": b"[]"}, {"path": "/v1/events/batch"}, {"key": b"k2"}, {"tenant": b""}])
def test_v2_signature_covers_the_body_path_key_and_tenant(change: dict[str, object]) -> None:
    v2 = hmac.new(SECRET.encode(), f"{AT}\n/v1/events\nk1\nada\n{{}}".encode(), hashlib.sha256).hexdigest()
    request = {"body": b"{}", "path": "/v1/events", "key": b"k1", "tenant": b"ada"}
    signed = parse(f"v1={mac(b'{}')},v2={v2}")

    assert signed.covers(signer(), **request)
    assert not signed.covers(signer(), **request | change)
    assert not parse(f"v1={mac(b'{}')}").covers(signer(), **request)
