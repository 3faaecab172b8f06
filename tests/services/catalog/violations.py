"""Publish events that violate a schema."""

INVALID = {"type": "invoice.paid", "total": "ada@example.com"}


async def require_numbers(harness):
    schema = {"properties": {"total": {"type": "number"}}}
    assert (await harness.send("PUT", "/v1/schemas/invoice.paid/v1", schema)).status == 201


async def violate(harness, times=1):
    for _ in range(times):
        assert (await harness.send("POST", "/v1/events", INVALID)).status == 422
    await harness.producers.flush()
