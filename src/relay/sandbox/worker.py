"""The child process that compiles schemas and validates payloads.

It reads requests from stdin, writes responses to stdout, and exits when stdin closes. It does no other I/O. A running
validation cannot be interrupted from Python, so a kernel CPU timer kills the process when a request takes too long.
"""

from __future__ import annotations

import os
import resource
import signal
import sys
import traceback
from typing import BinaryIO

import msgspec

from relay.domain.events.schema_limits import InvalidSchema, examine
from relay.sandbox.json_schema import Compiled, NoJson, Unusable, compile_schema, faults_of, read_json
from relay.web.problems import FieldFault

ADMITTING_SECONDS = 1.0
"""CPU time limit for checking and compiling a schema. Each gateway does this once per schema."""

LOOKING_SECONDS = 0.25
"""CPU time limit for one payload, including compiling its schema if that is not cached."""

OUT_OF_TIME = signal.SIGPROF
"""The signal that kills a worker that exceeds its time or memory limit."""

MOST_MEMORY = 2 * 1024 * 1024 * 1024

LENGTH_BYTES = 4

_COMPILED_KEPT = 200


class Admitting(msgspec.Struct, tag="admitting", array_like=True):
    """A request to check a schema and estimate its cost."""

    schema: bytes


class Looking(msgspec.Struct, tag="looking", array_like=True):
    """A request to validate a payload."""

    schema: bytes
    payload: bytes


class Admitted(msgspec.Struct, tag="admitted", array_like=True):
    """The schema is valid. `weight` bounds the validation cost, or is None if only the time limit does."""

    weight: int | None


class Found(msgspec.Struct, tag="found", array_like=True):
    """The errors in a schema or payload, as (JSON pointer, detail) pairs."""

    faults: list[tuple[str, str]]


class Broken(msgspec.Struct, tag="broken", array_like=True):
    """The worker raised an unexpected exception."""

    traceback: str


Question = Admitting | Looking
Answer = Admitted | Found | Broken


class Said(msgspec.Struct, array_like=True):
    """A result and the CPU time that it took."""

    answer: Answer
    seconds: float


NO_JSON = FieldFault(
    "", "the payload must be valid JSON and not too deeply nested, because its event type has a schema"
)

_questions = msgspec.msgpack.Decoder(Question)
_compiled: dict[bytes, Compiled] = {}


def answer(question: Question) -> Answer:
    """Handle one request. The caller applies the time limit."""
    try:
        if isinstance(question, Admitting):
            return _admit(question.schema)
        return _found(*_look(question))
    except MemoryError:
        signal.raise_signal(OUT_OF_TIME)
        raise
    except Exception:  # noqa: BLE001 - the parent process logs it
        return Broken(traceback.format_exc())


def serve(questions: BinaryIO, answers: BinaryIO) -> None:
    """Handle requests until the input ends."""
    while len(length := questions.read(LENGTH_BYTES)) == LENGTH_BYTES:
        question = _questions.decode(questions.read(int.from_bytes(length, "big")))
        seconds = ADMITTING_SECONDS if isinstance(question, Admitting) else LOOKING_SECONDS
        signal.setitimer(signal.ITIMER_PROF, seconds)
        found = answer(question)
        left, _ = signal.setitimer(signal.ITIMER_PROF, 0)
        said = msgspec.msgpack.encode(Said(found, seconds - left))
        answers.write(len(said).to_bytes(LENGTH_BYTES, "big") + said)
        answers.flush()


def main() -> None:
    """Serve the parent process. The only argument is the niceness."""
    os.nice(int(sys.argv[1]))
    # Ctrl-C reaches the whole process group. Ignore it, because this process exits when its pipe closes.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(OUT_OF_TIME, signal.SIG_DFL)
    sys.set_int_max_str_digits(0)  # Error messages can contain huge numbers. The CPU timer bounds the cost.
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    resource.setrlimit(resource.RLIMIT_DATA, (MOST_MEMORY, MOST_MEMORY))
    serve(sys.stdin.buffer, sys.stdout.buffer)


def _admit(text: bytes) -> Answer:
    try:
        schema = read_json(text)
        work = examine(schema)
        compile_schema(schema)
    except NoJson:
        return _found(FieldFault("", "the schema is not valid JSON or is nested too deeply"))
    except InvalidSchema as fault:
        return _found(FieldFault(fault.pointer, fault.detail))
    except Unusable as unusable:
        return _found(unusable.fault)
    return Admitted(work.weight if work.is_bounded else None)


def _look(question: Looking) -> list[FieldFault]:
    compiled = _compiled.get(question.schema)
    if compiled is None:
        if len(_compiled) >= _COMPILED_KEPT:
            _compiled.clear()
        compiled = _compiled[question.schema] = compile_schema(read_json(question.schema))
    try:
        return faults_of(compiled, read_json(question.payload))
    except NoJson:
        return [NO_JSON]


def _found(*faults: FieldFault) -> Found:
    return Found([(fault.pointer, fault.detail) for fault in faults])


if __name__ == "__main__":
    main()
