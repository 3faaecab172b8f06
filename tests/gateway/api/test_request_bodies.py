"""Tests for the encoding and size rules of every operation that takes a body."""

import pytest

from relay.extras.config_files.size import MAX_CONFIG_BYTES
from tests.gateway.api.harness import MAX_BODY_BYTES, Harness
from tests.gateway.api.openapi_document import operations
from tests.support.asgi import Reply, call

PATH_VALUES = {
    "{type}": "invoice.paid",
    "{version}": "v1",
    "/tenants/{id}": f"/tenants/acct_{'1' * 32}",
    "/endpoints/{id}": f"/endpoints/ep_{'1' * 32}",
    "/receipts/{id}": f"/receipts/rcp_{'1' * 32}",
    "/sources/{id}": f"/sources/src_{'1' * 32}",
    "/deliveries/{id}": "/deliveries/11111111-1111-1111-1111-111111111111",
}
# An ingest URL accepts any bytes. tests/gateway/ingest/vendors covers it.
WITH_A_BODY = {name for name, operation in operations().items() if "requestBody" in operation} - {"receive_webhook"}
LIMITS = {"apply_config": MAX_CONFIG_BYTES, "post_batch": 4 * MAX_BODY_BYTES}

each_operation = pytest.mark.parametrize("name", sorted(WITH_A_BODY))


async def call_operation(
    harness: Harness, name: str, body: bytes | list[bytes], content_type: str = "application/json"
) -> Reply:
    """Call an operation by its ID, with path parameters that match no resource."""
    operation = operations()[name]
    path = operation["path"]
    for placeholder, value in PATH_VALUES.items():
        path = path.replace(placeholder, value)
    assert "{" not in path, path
    headers = [("Content-Type", content_type)]
    return await call(
        harness.app, operation["method"], path, headers=headers, body=body, declared=isinstance(body, bytes)
    )


BAD_ENCODINGS = [
    ("application/json; charset=test", b"{}", 415, "content_type"),
    ("application/json; charset=utf-16", '{"type":"a"}'.encode("utf-16"), 415, "content_type"),
    ("application/json; charset=latin-1", b'{"type":"\xe9"}', 415, "content_type"),
    ("application/json; charset=utf-8", b'{"type":"\xff"}', 400, "malformed"),
    ("application/json; charset=UTF-8", b'\xef\xbb\xbf{"type":"a"}', 400, "malformed"),
    ("application/json", '{"type":"a"}'.encode("utf-16"), 400, "malformed"),
]


@each_operation
async def test_body_must_be_utf8_without_bom(harness: Harness, name: str) -> None:
    """Any other charset, known or not, returns 415. Invalid UTF-8 or a byte order mark returns 400."""
    for content_type, body, status, code in BAD_ENCODINGS:
        reply = await call_operation(harness, name, body, content_type)
        assert (reply.status, reply.code) == (status, code), (content_type, body)


@each_operation
@pytest.mark.parametrize("content_type", ["multipart/form-data; boundary=zz", "application/x-www-form-urlencoded"])
async def test_form_body_is_rejected_unread(harness: Harness, name: str, content_type: str) -> None:
    """The server responds and closes the connection without waiting for the body."""
    for body in ([b"no boundary\r\n" * 500, b"never"], b"&" * 1_000_000):
        reply = await call_operation(harness, name, body, content_type)
        assert (reply.status, reply.code, reply.headers["connection"]) == (415, "content_type", "close")


@each_operation
@pytest.mark.parametrize("declared", [True, False])
async def test_body_size_limit_is_exact(harness: Harness, name: str, declared: bool) -> None:
    """The limit applies to bodies with a Content-Length and to chunked bodies, and the error reports it."""
    limit = LIMITS.get(name, MAX_BODY_BYTES)
    for size, is_read in ((limit, True), (limit + 1, False)):
        text = b"x" * size
        reply = await call_operation(harness, name, text if declared else [text[:-1], text[-1:]])
        assert (reply.status, reply.code) == ((400, "malformed") if is_read else (413, "payload_too_large"))
        assert is_read or reply.json()["limit_bytes"] == limit
