"""Tests for problem documents and their error codes."""

import json

import pytest

from relay.domain.events.ingest_failure import IngestFailureReason
from relay.web.errors import (
    ERRORS,
    MAX_FIELD_ERRORS,
    MEDIA_TYPE,
    ErrorCode,
    FieldError,
    Problem,
    invalid,
    pointer,
    reject,
)

RELEASED_CODES = {
    400: {"malformed", "type_missing", "bad_cursor", "bad_filter", "relay_loop"},
    401: {"credential_missing", "credential_invalid", "signature_invalid"},
    403: {"scope_missing"},
    404: {"not_found"},
    409: {"idempotency_key_reused"},
    413: {"payload_too_large"},
    415: {"content_type"},
    422: {"schema_violation", "url_refused", "invalid"},
    503: {"journal_quorum", "database_unavailable"},
}


def test_every_code_has_a_row() -> None:
    assert list(ERRORS) == list(ErrorCode)


@pytest.mark.parametrize(("status", "codes"), RELEASED_CODES.items())
def test_released_codes_keep_their_status(status: int, codes: set[str]) -> None:
    assert {code for code in codes if ERRORS[ErrorCode(code)].status == status} == codes


def test_document_has_standard_members_and_code() -> None:
    response = reject(ErrorCode.PAYLOAD_TOO_LARGE, "too much", limit_bytes=5).problem.to_response()
    assert response.status == 413
    assert response.media_type == MEDIA_TYPE == b"application/problem+json"
    assert json.loads(response.body) == {
        "type": "/docs#payload_too_large",
        "title": ERRORS[ErrorCode.PAYLOAD_TOO_LARGE].title,
        "status": 413,
        "detail": "too much",
        "code": "payload_too_large",
        "limit_bytes": 5,
    }


def test_server_errors_are_counted_under_their_code() -> None:
    counted = {code.value: kind.counted_as for code, kind in ERRORS.items() if kind.status >= 500}
    # Anyone who has the URL can cause this one, so it must not fire the alert for server errors.
    assert counted.pop("source_not_ready") == "credential"
    assert counted == {reason.value: reason for reason in IngestFailureReason}


@pytest.mark.parametrize("code", ErrorCode)
def test_only_503_has_retry_after(code: ErrorCode) -> None:
    headers = dict(Problem(code, "why").to_response().headers)
    assert headers.get(b"retry-after") == (b"1" if ERRORS[code].status == 503 else None)


def test_detail_names_first_error_and_list_has_all() -> None:
    problem = invalid([FieldError("/a", "wrong"), FieldError("/b/0", "worse")]).problem
    assert [part in problem.detail for part in ("/a", "wrong", "1", "worse")] == [True, True, True, False]
    assert problem.document()["errors"] == [
        {"pointer": "/a", "detail": "wrong"},
        {"pointer": "/b/0", "detail": "worse"},
    ]


def test_root_error_has_no_pointer_prefix() -> None:
    assert invalid([FieldError("", "should be an object")]).problem.detail == "should be an object"


def test_error_list_is_capped() -> None:
    errors = invalid(FieldError(pointer(n), "there is no such field") for n in range(10_000)).problem.document()[
        "errors"
    ]
    assert isinstance(errors, list)
    assert len(errors) == MAX_FIELD_ERRORS


def test_pointers_are_escaped() -> None:
    assert pointer("a/b", "m~n", 3, "") == "/a~1b/m~0n/3/"
