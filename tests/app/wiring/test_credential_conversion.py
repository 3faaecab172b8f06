"""The background conversion logs why it is not finished, and keeps trying."""

import asyncio
from types import SimpleNamespace

from relay.app.wiring import credential_conversion
from relay.store.endpoints.conversion import ConversionStep


async def test_waiting_and_unexpected_errors_are_logged_and_retried(monkeypatch, caplog):
    steps = [ConversionStep.POSTPONED] * 3 + [ValueError("bug"), ConversionStep.CONVERTED]
    finished = asyncio.Event()

    async def convert_batch(*_):
        if not steps:
            finished.set()
            return ConversionStep.FINISHED
        if isinstance(step := steps.pop(0), Exception):
            raise step
        return step

    monkeypatch.setattr(credential_conversion, "convert_batch", convert_batch)
    runtime = SimpleNamespace(sleep=lambda _: asyncio.sleep(0))
    async with credential_conversion.convert_credentials(None, None, runtime), asyncio.timeout(5):
        await finished.wait()

    assert caplog.messages == ["credential_encryption_postponed", "credential_encryption_failed"]
