"""Tests for each receiver mode's decision, without a connection."""

import json
from collections.abc import Callable
from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.extras.testkit.modes import (
    MAX_BODY_KB,
    MAX_BOMB_MB,
    MAX_WAIT_MS,
    MODES,
    AckLater,
    DelayedResponse,
    GzipBomb,
    Hang,
    InvalidOption,
    LargeBody,
    ModeRequest,
    PlainResponse,
    Reply,
    Reset,
    Trickle,
    plan_reply,
)
from relay.extras.testkit.verification import VerificationFailure, VerificationFailureReason

RECEIPT = "rcp_0197c0de01977c0d8197c0de0197c0de"
DELIVERY = "0197c0de-0197-7c0d-8197-c0de00000001"


def decide(
    path: str,
    query: dict[str, str] | None = None,
    *,
    visit: int = 1,
    headers: dict[bytes, bytes] | None = None,
    refusal: Callable[[], VerificationFailure | None] = lambda: None,
) -> Reply:
    mode, *rest = path.strip("/").split("/")
    reply = plan_reply(mode, ModeRequest(path, tuple(rest), query or {}, headers or {}, visit, refusal))
    assert reply is not None
    return reply


def statuses(path: str, visits: int, query: dict[str, str] | None = None) -> list[int | None]:
    return [decide(path, query, visit=visit).status for visit in range(1, visits + 1)]


def test_an_unknown_mode_has_no_reply() -> None:
    assert plan_reply("no-such", ModeRequest("/no-such", (), {}, {}, 1, lambda: None)) is None


def test_ok_returns_200_for_any_subpath() -> None:
    assert decide("/ok").status == decide("/ok/ledger-writer").status == 200


@pytest.mark.parametrize("code", [200, 204, 301, 410, 429, 503, 599])
def test_status_mode_returns_requested_status(code: int) -> None:
    assert decide(f"/status/{code}/any/where").status == code


@pytest.mark.parametrize("path", ["/status", "/status/100", "/status/600", "/status/abc", "/status/2000"])
def test_invalid_status_is_rejected(path: str) -> None:
    with pytest.raises(InvalidOption):
        decide(path)


@pytest.mark.parametrize("code", [204, 205, 304])
def test_bodyless_status_has_no_body(code: int) -> None:
    assert decide(f"/status/{code}") == PlainResponse(code, ())


def test_verify_reports_rejection_reason() -> None:
    reply = decide(
        "/verify", refusal=lambda: VerificationFailure(VerificationFailureReason.TIMESTAMP_STALE, "301 s old")
    )

    assert isinstance(reply, PlainResponse)
    assert reply.status == 401
    assert json.loads(reply.body)["code"] == "timestamp_stale"


def test_only_verify_checks_signatures() -> None:
    def never() -> VerificationFailure | None:
        raise AssertionError

    assert decide("/ok", refusal=never).status == 200


def test_toggle_alternates() -> None:
    assert statuses("/toggle", 4) == [200, 500, 200, 500]


def test_toggle_honors_every_option() -> None:
    assert statuses("/toggle", 7, {"every": "3"}) == [200, 200, 200, 500, 500, 500, 200]


def test_flaky_fails_the_same_requests_each_time() -> None:
    assert statuses("/flaky", 50, {"seed": "a"}) == statuses("/flaky", 50, {"seed": "a"})


def test_flaky_depends_on_seed_and_path() -> None:
    once = statuses("/flaky", 50, {"seed": "a"})

    assert once != statuses("/flaky", 50, {"seed": "b"})
    assert once != statuses("/flaky/other", 50, {"seed": "a"})


@pytest.mark.parametrize(("pct", "least", "most"), [("0", 0, 0), ("10", 60, 140), ("100", 1000, 1000)])
def test_flaky_fails_its_share(pct: str, least: int, most: int) -> None:
    assert least <= statuses("/flaky", 1000, {"pct": pct}).count(500) <= most


def test_slow_waits_in_milliseconds() -> None:
    reply = decide("/slow", {"ms": "250"})

    assert isinstance(reply, DelayedResponse)
    assert (reply.seconds, reply.status) == (0.25, 200)


@pytest.mark.parametrize("value", ["7", "Wed, 21 Oct 2026 07:28:00 GMT", "-1", "1.5", "soon", ""])
def test_retry_after_is_passed_through(value: str) -> None:
    reply = decide("/429", {"retry_after": value})

    assert isinstance(reply, PlainResponse)
    assert (b"retry-after", value.encode()) in reply.headers


@pytest.mark.parametrize("value", ["1\r\nset-cookie: a", "1\n", "é", " 1"])
def test_retry_after_rejects_header_injection(value: str) -> None:
    with pytest.raises(InvalidOption):
        decide("/429", {"retry_after": value})


def test_redirect_escapes_header_injection() -> None:
    reply = decide("/redirect", {"to": "http://127.0.0.1:9/a?b=c\r\nset-cookie: d"})

    assert isinstance(reply, PlainResponse)
    assert dict(reply.headers)[b"location"] == b"http://127.0.0.1:9/a?b=c%0D%0Aset-cookie:%20d"


def test_redirect_uses_requested_status() -> None:
    assert (decide("/redirect").status, decide("/redirect", {"status": "308"}).status) == (302, 308)


def test_redirect_rejects_non_redirect_status() -> None:
    with pytest.raises(InvalidOption):
        decide("/redirect", {"status": "200"})


def test_special_modes_return_their_reply_types() -> None:
    assert decide("/bigbody", {"kb": "3"}) == LargeBody(200, 3072)
    assert decide("/trickle", {"ms": "20"}) == Trickle(200, 0.02)
    assert decide("/gzipbomb", {"mb": "10"}) == GzipBomb(10)
    assert decide("/hang") == Hang()
    assert decide("/reset") == Reset(200)
    assert decide("/reset", {"at": "start"}) == Reset(None)


def test_ack_uses_ids_from_request() -> None:
    headers = {b"relay-receipt-id": RECEIPT.encode(), b"relay-delivery-id": DELIVERY.encode()}

    assert decide("/ack-later", {"ms": "5"}, headers=headers) == AckLater(0.005, RECEIPT, DELIVERY)


@pytest.mark.parametrize(
    ("receipt", "delivery"), [("", DELIVERY), (RECEIPT, ""), ("../../v1/keys", DELIVERY), (RECEIPT, "not a uuid")]
)
def test_ack_requires_valid_ids(receipt: str, delivery: str) -> None:
    headers = {b"relay-receipt-id": receipt.encode(), b"relay-delivery-id": delivery.encode()}

    with pytest.raises(InvalidOption):
        decide("/ack-later", headers=headers)


BOUNDED = [
    ("/slow", "ms", 0, MAX_WAIT_MS),
    ("/ack-later", "ms", 0, MAX_WAIT_MS),
    ("/trickle", "ms", 1, MAX_WAIT_MS),
    ("/bigbody", "kb", 0, MAX_BODY_KB),
    ("/gzipbomb", "mb", 1, MAX_BOMB_MB),
    ("/flaky", "pct", 0, 100),
    ("/toggle", "every", 1, 1_000_000),
    ("/slow", "status", 200, 599),
]
ACKABLE = {b"relay-receipt-id": RECEIPT.encode(), b"relay-delivery-id": DELIVERY.encode()}


@pytest.mark.parametrize(("path", "option", "least", "most"), BOUNDED)
def test_numeric_options_are_bounded(path: str, option: str, least: int, most: int) -> None:
    for inside in (least, most):
        decide(path, {option: str(inside)}, headers=ACKABLE)
    for outside in (str(least - 1), str(most + 1), "nan", "inf", "x", ""):
        with pytest.raises(InvalidOption):
            decide(path, {option: outside}, headers=ACKABLE)


@given(
    mode=st.sampled_from(sorted(MODES)),
    rest=st.lists(st.text(max_size=5), max_size=2),
    query=st.dictionaries(
        st.sampled_from(["ms", "pct", "kb", "mb", "to", "status", "retry_after", "every", "at", "seed"]), st.text()
    ),
)
def test_any_input_yields_reply_or_option_error(mode: str, rest: list[str], query: dict[str, str]) -> None:
    request = ModeRequest(f"/{mode}", tuple(rest), query, ACKABLE, 1, lambda: None)
    status: int | None = 400
    with suppress(InvalidOption):
        reply = plan_reply(mode, request)
        assert reply is not None
        status = reply.status
    assert status is None or 200 <= status <= 599
