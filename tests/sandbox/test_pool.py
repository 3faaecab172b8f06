"""Tests for the validator pool: fairness, CPU limits, and the replacement of lost worker processes."""

import asyncio
import json
import os
import signal
from asyncio.subprocess import Process
from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import pytest
import uvloop

from relay.sandbox import pool
from relay.sandbox import worker as worker_module
from relay.sandbox.pool import AcceptedSchema, ValidationLimitExceeded, ValidatorPool
from relay.sandbox.workers import WorkerLimits
from relay.web.errors import ErrorCode, ProblemError
from tests.support.installation import eventually
from tests.support.processes import environment_of

BOMB = json.dumps({"properties": {"a": {"anyOf": [{"$ref": "#"}, {"$ref": "#"}]}}, "type": "object"}).encode()
TENANT, OTHER = "acct_default", "acct_other"
GENEROUS_LIMITS = WorkerLimits(long_seconds=60.0, waiting_seconds=60.0, answering_seconds=60.0)
DEEP = b'{"a":' * 60 + b"1" + b"}" * 60


@pytest.fixture
async def validator_pool(request: pytest.FixtureRequest) -> AsyncIterator[ValidatorPool]:
    """Run a pool with long timeouts, so that only the CPU limit ends a request, even on a busy machine."""
    async with pool.validator_pool(replace(GENEROUS_LIMITS, **getattr(request, "param", {}))) as created:
        yield created


def with_limits(**limits: float) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("validator_pool", [limits], indirect=True)


def pid_of(validator_pool: ValidatorPool) -> int:
    assert validator_pool._main_worker._process is not None
    return validator_pool._main_worker._process.pid


async def test_checks_schemas_and_validates_payloads(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.check_schema(TENANT, b'{"type":"object"}') == AcceptedSchema(2)
    assert await validator_pool.check_schema(TENANT, BOMB) == AcceptedSchema(None)
    assert await validator_pool.check_schema(TENANT, b'{"type":1}') != []
    assert await validator_pool.validate(TENANT, b'{"type":"object"}', b"{}") == []
    (error,) = await validator_pool.validate(TENANT, b'{"type":"object"}', b"1")
    assert error.pointer == ""
    assert "object" in error.detail


@pytest.mark.slow
async def test_runaway_validation_is_killed_and_next_one_works(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(TENANT, BOMB, b"{}") == []
    first = pid_of(validator_pool)
    with pytest.raises(ValidationLimitExceeded):
        await validator_pool.validate(TENANT, BOMB, DEEP)
    assert validator_pool._main_worker._process is None
    assert await validator_pool.validate(TENANT, BOMB, b"{}") == []
    assert await validator_pool.validate(OTHER, BOMB, b"{}") == []
    assert pid_of(validator_pool) != first


async def test_killed_worker_is_replaced_transparently(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    os.kill(pid_of(validator_pool), signal.SIGKILL)
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []


def _kill_between_requests(kill: signal.Signals) -> None:
    async def run() -> None:
        async with pool.validator_pool(GENEROUS_LIMITS) as validator_pool:
            for _ in range(2):
                assert await validator_pool.validate(TENANT, b"{}", b"1") == []
                process: Any = validator_pool._main_worker._process
                os.kill(process.pid, kill)
                await process.wait()
                for _ in range(3):  # Let the loop process the closed pipes.
                    await asyncio.sleep(0)
            assert await validator_pool.validate(TENANT, b"{}", b"1") == []

    uvloop.run(run())


@pytest.mark.parametrize(
    "kill",
    [
        pytest.param(signal.SIGKILL, marks=pytest.mark.slow),
        pytest.param(signal.SIGTERM, marks=pytest.mark.slow),
        worker_module.LIMIT_SIGNAL,
    ],
)
async def test_worker_killed_between_requests_is_replaced_on_uvloop(
    kill: signal.Signals,
) -> None:
    """Production uses uvloop, which raises different errors for closed pipes."""
    await asyncio.to_thread(_kill_between_requests, kill)


async def test_slow_tenant_does_not_block_others(validator_pool: ValidatorPool) -> None:
    """Other tenants wait for at most one expensive request. The remaining ones queue for the second process."""
    async with validator_pool._slow_worker.acquire("other-tenant"):
        first, *rest = [asyncio.create_task(validator_pool.validate(OTHER, BOMB, DEEP)) for _ in range(4)]
        await asyncio.sleep(0)
        for _ in range(10):
            assert await validator_pool.validate(TENANT, b"{}", b"1") == []
        with pytest.raises(ValidationLimitExceeded):
            await first
        assert not any(task.done() for task in rest)
        for task in rest:
            task.cancel()
        await asyncio.wait(rest)


@with_limits(probation_requests=2)
async def test_slow_tenant_returns_to_main_worker_after_probation(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(OTHER, BOMB, b"{}") == []
    with pytest.raises(ValidationLimitExceeded):
        await validator_pool.validate(OTHER, BOMB, DEEP)
    used_main_worker = []
    for _ in range(3):
        assert await validator_pool.validate(OTHER, b"{}", b"1") == []
        used_main_worker.append(validator_pool._main_worker._process is not None)
    assert used_main_worker == [False, False, True]


@with_limits(long_seconds=-1.0)  # Negative, because the CPU timer has a resolution of several milliseconds.
async def test_slow_successful_request_starts_probation(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(OTHER, b"{}", b"1") == []
    assert validator_pool._slow_worker._process is None
    assert await validator_pool.validate(OTHER, b"{}", b"1") == []
    assert validator_pool._slow_worker._process is not None


async def test_canceled_request_does_not_corrupt_next_response(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    canceled = asyncio.create_task(validator_pool.validate(TENANT, BOMB, DEEP))
    await asyncio.sleep(0)
    canceled.cancel()
    with pytest.raises(asyncio.CancelledError):
        await canceled
    assert await validator_pool.validate(TENANT, b"false", b"1") != []


async def test_concurrent_requests_get_their_own_results(validator_pool: ValidatorPool) -> None:
    requests = [validator_pool.validate(TENANT, b'{"const":%d}' % (n % 7), b"%d" % n) for n in range(60)]
    assert [not errors for errors in await asyncio.gather(*requests)] == [n < 7 for n in range(60)]


@with_limits(max_waiting=2)
async def test_too_many_waiters_are_rejected(validator_pool: ValidatorPool) -> None:
    results = await asyncio.gather(
        *(validator_pool.validate(TENANT, b"{}", b"1") for _ in range(3)), return_exceptions=True
    )
    assert [isinstance(each, ProblemError) for each in results] == [False, False, True]
    assert isinstance(results[2], ProblemError)
    assert results[2].problem.code is ErrorCode.OVERLOADED


@with_limits(waiting_seconds=0.05)
async def test_queue_timeout_rejects_request(validator_pool: ValidatorPool) -> None:
    async with validator_pool._main_worker.acquire("other-tenant"):
        with pytest.raises(ProblemError):
            await validator_pool.validate(TENANT, b"{}", b"1")


@with_limits(waiting_seconds=0.1)  # Shorter than the validation takes.
async def test_queue_timeout_does_not_apply_to_running_request(validator_pool: ValidatorPool) -> None:
    """Otherwise every request in a long queue would start just before its deadline, and none would finish."""
    assert await validator_pool.validate(TENANT, BOMB, b"{}") == []
    first = pid_of(validator_pool)
    validation = asyncio.create_task(validator_pool.validate(TENANT, BOMB, DEEP))
    await asyncio.sleep(0)
    with pytest.raises(ProblemError):
        await validator_pool.validate(TENANT, b"{}", b"1")
    assert pid_of(validator_pool) == first
    with pytest.raises(ValidationLimitExceeded):
        await validation


async def test_unresponsive_worker_is_replaced(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    os.kill(pid_of(validator_pool), signal.SIGSTOP)
    validator_pool._main_worker._limits = replace(
        GENEROUS_LIMITS, answering_seconds=0.05
    )  # Only this request may time out.
    with pytest.raises(ProblemError):
        await validator_pool.validate(TENANT, b"{}", b"1")
    validator_pool._main_worker._limits = GENEROUS_LIMITS
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    assert await validator_pool.validate(OTHER, b"{}", b"1") == []


async def test_worker_inherits_no_secrets(validator_pool: ValidatorPool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RELAY_SECRET_KEYS", "s3cret")
    monkeypatch.setenv("DATABASE_URL", "postgresql://u:s3cret@h/d")
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "s3cret")
    monkeypatch.setenv("PGPASSWORD", "s3cret")
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    environment = environment_of(pid_of(validator_pool))
    assert environment
    assert "s3cret" not in str(environment)


async def test_worker_exits_when_stdin_closes(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    process: Any = validator_pool._main_worker._process
    process.stdin.close()
    await eventually(lambda: _is(process.returncode == 0), 30.0, "the worker has exited")


async def _is(value: bool) -> bool:
    return value


async def test_close_stops_worker_and_spare_and_next_request_restarts_them(validator_pool: ValidatorPool) -> None:
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []
    first: Any = validator_pool._main_worker._process
    spare = spare_of(validator_pool)
    await validator_pool.close()
    assert first.returncode is not None
    assert spare.returncode is not None
    assert await validator_pool.validate(TENANT, b"{}", b"1") == []


def spare_of(validator_pool: ValidatorPool) -> Process:
    assert validator_pool._main_worker._spare is not None
    return validator_pool._main_worker._spare


async def test_killed_worker_is_replaced_by_spare(validator_pool: ValidatorPool) -> None:
    await validator_pool.validate("quick", b"{}", b"{}")
    spare = spare_of(validator_pool)
    with pytest.raises(ValidationLimitExceeded):
        await validator_pool.validate("slow", BOMB, DEEP)
    assert await validator_pool.validate("quick", b"{}", b"{}") == []
    assert validator_pool._main_worker._process is spare
    # A new spare is ready for the next failure.
    assert spare_of(validator_pool).pid != spare.pid


async def test_dead_spare_is_not_used(validator_pool: ValidatorPool) -> None:
    await validator_pool.validate("quick", b"{}", b"{}")
    spare = spare_of(validator_pool)
    for each in (validator_pool._main_worker._process, spare):
        assert each is not None
        os.kill(each.pid, signal.SIGKILL)
        await each.wait()
    assert await validator_pool.validate("quick", b"{}", b"{}") == []
    assert pid_of(validator_pool) != spare.pid
