"""Response snippets and summaries that are stored with an attempt."""

from datetime import UTC, datetime

import pytest

from relay.domain.delivery.attempt import MAX_SUMMARY_LENGTH, response_summary, snippet_text
from relay.domain.runtime import Runtime


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        (b"ok", "ok"),
        (b"ok\x00", "ok"),
        (b"\xff\xfe\x00", "\ufffd\ufffd"),
        ("grün".encode()[:3], "gr\ufffd"),
        (b"", ""),
        ("grün".encode("latin-1"), "gr\ufffdn"),
    ],
)
def test_snippet_is_valid_text_without_nul(body: bytes, expected: str) -> None:
    assert snippet_text(body) == expected


@pytest.mark.parametrize(
    ("body", "summary"),
    [
        (b"signed with none of the 2 known secrets\n", "signed with none of the 2 known secrets"),
        (b'{\n  "detail": "no"\n}', '{ "detail": "no" }'),
        (b"", ""),
        (b"<html>Forbidden</html>", ""),
        (b"\x1b[31mred", ""),
        (b"x" * MAX_SUMMARY_LENGTH, "x" * MAX_SUMMARY_LENGTH),
        (b"x" * (MAX_SUMMARY_LENGTH + 1), "x" * (MAX_SUMMARY_LENGTH - 1) + "…"),
    ],
)
def test_response_summary_is_one_short_line(body: bytes, summary: str) -> None:
    assert response_summary(body) == summary


async def test_runtime_uses_injected_functions() -> None:
    async def sleep(seconds: float) -> None:
        slept.append(seconds)

    slept: list[float] = []
    timestamp = datetime(2026, 1, 2, tzinfo=UTC)
    runtime = Runtime(lambda: timestamp, lambda: 1.5, bytes, lambda: 0.25, sleep)
    await runtime.sleep(3.0)
    assert (runtime.now(), runtime.monotonic(), runtime.entropy(2), runtime.draw(), slept) == (
        timestamp,
        1.5,
        b"\x00\x00",
        0.25,
        [3.0],
    )
