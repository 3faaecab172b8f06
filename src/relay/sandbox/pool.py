"""Validate schemas and payloads in child processes that are killed if they take too long.

Threads would not work: the library holds the GIL, and even a small schema can take unbounded time. There are two
workers, each started on first use and handling one request at a time. The main worker has a spare, so it is replaced
without delay. Tenants that recently had a slow request use the second worker, where they delay only each other. Every
request finishes, and none affects another's result.
"""

from __future__ import annotations

import asyncio
import logging
import os
import signal
import sys
from asyncio.subprocess import DEVNULL, PIPE, Process
from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

import msgspec

from relay.sandbox import worker
from relay.sandbox.fair_lock import Turns
from relay.sandbox.worker import LENGTH_BYTES, Admitted, Admitting, Answer, Broken, Found, Looking, Question, Said
from relay.web.problems import ErrorCode, FieldFault, Problem, Refused

MOST_WAITING = 200
"""Maximum number of waiting requests per tenant and worker."""

LONG_SECONDS = 0.05
"""A request that uses more CPU time than this is slow."""

WATCHED_QUESTIONS = 100
"""Number of consecutive fast requests after which a tenant returns to the main worker."""

SECOND_NICENESS = 10
"""The slow worker runs at low priority, so that it does not take CPU time from the gateway."""

WAITING_SECONDS = 5.0
"""Maximum time that a request waits for a worker."""

ANSWERING_SECONDS = 5.0
"""Maximum time for a response, including starting the worker.

Time in the queue does not count. Otherwise each late request in a long queue would start, time out and kill a worker.
"""

OVERLOADED = Problem(ErrorCode.OVERLOADED, "Too many payloads are waiting for schema validation. Try again later.")

_BEYOND = frozenset({worker.OUT_OF_TIME, signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS})
"""Signals that mean a request exhausted the worker's CPU time, stack or memory."""

_OURS = ("RELAY_", "PG", "DATABASE_URL")

logger = logging.getLogger(__name__)


class BeyondBounds(Exception):
    """Validation exceeded its time or memory limit."""


class _Lost(Exception):
    """The worker exited for a reason unrelated to the request."""


@dataclass(frozen=True, slots=True)
class Weighed:
    """A valid schema. `weight` times the payload size bounds the validation cost. None means there is no bound."""

    weight: int | None


@dataclass(frozen=True, slots=True)
class JudgeLimits:
    """The queue and time limits of schema validation. The constants that supply the defaults explain each one."""

    most_waiting: int = MOST_WAITING
    long_seconds: float = LONG_SECONDS
    watched_questions: int = WATCHED_QUESTIONS
    waiting_seconds: float = WAITING_SECONDS
    answering_seconds: float = ANSWERING_SECONDS


DEFAULT_LIMITS = JudgeLimits()


class Judge:
    """A process's validation workers. Each starts on first use and restarts after it exits."""

    def __init__(self, limits: JudgeLimits = DEFAULT_LIMITS) -> None:
        self._limits = limits
        self._first = _Asking(limits, niceness=0, has_spare=True)
        self._second = _Asking(limits, niceness=SECOND_NICENESS)
        self._watched: dict[str, int] = {}
        """For each slow tenant, the number of fast requests needed to return to the main worker."""

    async def weigh(self, tenant: str, schema: bytes) -> Weighed | Sequence[FieldFault]:
        """Check a schema, and return its weight or its errors.

        Raises `ValidationLimitExceeded`, or `Refused` (`overloaded`).
        """
        answer = await self._ask(tenant, Admitting(schema))
        return Weighed(answer.weight) if isinstance(answer, Admitted) else _faults(answer)

    async def look(self, tenant: str, schema: bytes, payload: bytes) -> Sequence[FieldFault]:
        """Return the payload's errors against a schema that passed `check_schema`. Raises the same exceptions."""
        return _faults(await self._ask(tenant, Looking(schema, payload)))

    async def close(self) -> None:
        """Stop the workers. A later request starts them again."""
        await self._first.close()
        await self._second.close()

    async def _ask(self, tenant: str, question: Question) -> Answer:
        if tenant not in self._watched:
            async with self._first.turn(tenant):
                # The tenant may have had a slow request while this one was waiting.
                if tenant not in self._watched:
                    return await self._ask_watching(self._first, tenant, question)
        async with self._second.turn(tenant):
            return await self._ask_watching(self._second, tenant, question)

    async def _ask_watching(self, asking: _Asking, tenant: str, question: Question) -> Answer:
        try:
            said = await asking.ask(question)
        except (BeyondBounds, TimeoutError) as fault:
            self._watched[tenant] = self._limits.watched_questions
            if isinstance(fault, TimeoutError):
                raise Refused(OVERLOADED) from None
            raise
        if said.seconds > self._limits.long_seconds:
            self._watched[tenant] = self._limits.watched_questions
        elif tenant in self._watched:
            self._watched[tenant] -= 1
            if not self._watched[tenant]:
                del self._watched[tenant]
        return said.answer


class _Asking:
    """One worker process and its queue of requests."""

    def __init__(self, limits: JudgeLimits, *, niceness: int, has_spare: bool = False) -> None:
        self._limits = limits
        self._niceness = niceness
        self._has_spare = has_spare
        self._turns = Turns()
        self._waiting: Counter[str] = Counter()
        self._process: Process | None = None
        self._spare: Process | None = None

    async def close(self) -> None:
        """Stop the worker and its spare."""
        async with self._turns.turn(""):
            await self._dismiss()
            self._process, self._spare = self._spare, None
            await self._dismiss()

    @asynccontextmanager
    async def turn(self, tenant: str) -> AsyncIterator[None]:
        """Hold the worker for one of the tenant's requests. Raises `Refused` (`overloaded`)."""
        if self._waiting[tenant] >= self._limits.most_waiting:
            raise Refused(OVERLOADED)
        self._waiting[tenant] += 1
        try:
            try:
                async with asyncio.timeout(self._limits.waiting_seconds):
                    await self._turns.take(tenant)
            except TimeoutError:
                raise Refused(OVERLOADED) from None
            try:
                yield
            finally:
                self._turns.give()
        finally:
            self._waiting[tenant] -= 1
            if not self._waiting[tenant]:
                del self._waiting[tenant]

    async def ask(self, question: Question) -> Said:
        """Send a request while holding the worker.

        Raises `ValidationLimitExceeded`, `Refused` (`overloaded`) or `TimeoutError`.
        """
        try:
            async with asyncio.timeout(self._limits.answering_seconds):
                return await self._ask_twice(question)
        finally:
            await self._keep_spare()

    async def _keep_spare(self) -> None:
        """Start a spare worker in advance, so that no request waits for a replacement to start."""
        if self._has_spare and self._spare is None:
            with suppress(OSError):  # The request that needs the worker tries again and reports the error.
                self._spare = await _start(self._niceness)

    async def _ask_twice(self, question: Question) -> Said:
        """Send a request, and retry once on a new worker if something else killed the first."""
        try:
            return await self._ask_once(question)
        except _Lost as fault:
            logger.warning("schema_judge_lost", extra={"fields": {"detail": str(fault)}})
        try:
            return await self._ask_once(question)
        except _Lost as fault:
            told = {"detail": str(fault)}
            logger.error("schema_judge_lost_again", extra={"fields": told})  # noqa: TRY400 - a traceback adds nothing
            raise Refused(OVERLOADED) from None

    async def _ask_once(self, question: Question) -> Said:
        if self._process is not None and _has_ended(self._process):
            # No request caused this exit. Do not write to the closed pipe.
            raise _Lost(f"exit code {await self._dismiss()}, between requests")
        if self._process is None and self._spare is not None:
            self._process, self._spare = self._spare, None
            if _has_ended(self._process):
                await self._dismiss()
        try:
            process = self._process = self._process or await _start(self._niceness)
            assert process.stdin is not None
            assert process.stdout is not None
            text = msgspec.msgpack.encode(question)
            process.stdin.write(len(text).to_bytes(LENGTH_BYTES, "big") + text)
            await process.stdin.drain()
            length = await process.stdout.readexactly(LENGTH_BYTES)
            return _answers.decode(await process.stdout.readexactly(int.from_bytes(length, "big")))
        except (OSError, EOFError) as fault:
            code = await self._dismiss()
            if code is not None and -code in _BEYOND:
                raise BeyondBounds from None
            raise _Lost(f"exit code {code}, {type(fault).__name__}") from fault
        except BaseException:
            # The caller was canceled. Stop the worker, so that the next request cannot read this response.
            await self._dismiss()
            raise

    async def _dismiss(self) -> int | None:
        """Stop the worker and return its exit code."""
        process, self._process = self._process, None
        if process is None:
            return None
        if process.stdin is not None:
            process.stdin.close()
        if process.stdout is not None and not process.stdout.at_eof() and process.returncode is None:
            with suppress(ProcessLookupError):  # It has just exited.
                process.kill()
        return await process.wait()


@asynccontextmanager
async def judging(limits: JudgeLimits = DEFAULT_LIMITS) -> AsyncIterator[Judge]:
    """Yield a pool and close it afterward."""
    judge_of_process = Judge(limits)
    try:
        yield judge_of_process
    finally:
        await judge_of_process.close()


_answers = msgspec.msgpack.Decoder(Said)


def _has_ended(process: Process) -> bool:
    return process.returncode is not None or process.stdin is None or process.stdin.is_closing()


async def _start(niceness: int) -> Process:
    command = (sys.executable, "-m", worker.__name__, str(niceness))
    return await asyncio.create_subprocess_exec(
        *command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL, env=_environment(os.environ)
    )


def _environment(ours: Mapping[str, str]) -> dict[str, str]:
    """Return the environment without Relay's settings and database credentials."""
    return {name: value for name, value in ours.items() if not name.startswith(_OURS)}


def _faults(answer: Answer) -> Sequence[FieldFault]:
    match answer:
        case Found(faults):
            return [FieldFault(pointer, detail) for pointer, detail in faults]
        case Broken(traceback):
            raise RuntimeError(f"unexpected error in the schema validator:\n{traceback}")
        case Admitted():
            raise RuntimeError("the schema validator returned the wrong type of response")
