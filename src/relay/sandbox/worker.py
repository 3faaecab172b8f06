"""The child process that compiles schemas and validates payloads."""

import signal
import sys
import time
import traceback
from collections.abc import Callable
from typing import NamedTuple

import msgspec

from relay.domain.events.nesting import is_too_deep
from relay.domain.schemas.ignored import describe_ignored
from relay.domain.schemas.limits import analyze_schema
from relay.domain.schemas.references import InvalidSchema
from relay.portability.resources import limit_memory, sandbox_limit
from relay.sandbox.child import LIMIT_SIGNAL, prepare_process, serve, set_cpu_timer
from relay.sandbox.json_schema import (
    CompiledSchema,
    InvalidJson,
    SchemaCompileError,
    compile_schema,
    compile_with_complex_patterns,
    parse_json,
    validation_errors,
)
from relay.web.errors import FieldError

COMPILE_CPU_SECONDS = 1.0
"""CPU time limit for checking and compiling a schema."""

VALIDATE_CPU_SECONDS = 0.25
"""CPU time limit for one payload, once its schema is compiled."""

MAX_MEMORY_BYTES = 2 * 1024 * 1024 * 1024


_MAX_CACHED_SCHEMAS = 200
_MAX_CACHED_SECONDS = 5.0
"""Total compile time of the cached schemas. It stands in for their memory, which the library does not report."""


class CheckSchema(msgspec.Struct, tag=True, array_like=True):
    """A request to check a schema and estimate its cost.

    A schema that `is_stored` only has to compile, because another version of Relay may have had other limits.
    """

    schema: bytes
    is_stored: bool = False


class ValidatePayload(msgspec.Struct, tag=True, array_like=True):
    """A request to validate a payload."""

    schema: bytes
    payload: bytes


class SchemaAccepted(msgspec.Struct, tag=True, array_like=True):
    """The result for a valid schema. `weight` is its validation cost per payload byte, or None if unbounded."""

    weight: int | None
    ignored: tuple[str, ...] = ()
    """A sentence about each keyword that validation ignores."""


class ErrorsFound(msgspec.Struct, tag=True, array_like=True):
    """The errors in a schema or payload, as (JSON pointer, detail) pairs."""

    errors: list[tuple[str, str]]


class WorkerError(msgspec.Struct, tag=True, array_like=True):
    """The worker raised an unexpected exception."""

    traceback: str


WorkerRequest = CheckSchema | ValidatePayload
WorkerResult = SchemaAccepted | ErrorsFound | WorkerError


class WorkerResponse(msgspec.Struct, array_like=True):
    """A result and the CPU time that it took."""

    result: WorkerResult
    seconds: float


class _Compiled(NamedTuple):
    schema: CompiledSchema
    has_complex_patterns: bool
    seconds: float


INVALID_JSON = FieldError(
    "", "the payload must be valid JSON and not too deeply nested, because its event type has a schema"
)

_request_decoder = msgspec.msgpack.Decoder(WorkerRequest)
_compiled: dict[bytes, _Compiled] = {}


def handle_request(request: WorkerRequest, limit_cpu: Callable[[float], object] = lambda _: None) -> WorkerResult:
    """Return a request's result. `limit_cpu` is called before each step, with its limit in seconds."""
    limit_cpu(COMPILE_CPU_SECONDS)
    try:
        if isinstance(request, CheckSchema):
            return _check_schema(request)
        compiled = _cached(request.schema)
        limit_cpu(VALIDATE_CPU_SECONDS)
        return _errors_found(*_validate(compiled, request.payload))
    except MemoryError:
        signal.raise_signal(LIMIT_SIGNAL)  # End the process in the same way as at the CPU time limit.
        raise
    except Exception:  # noqa: BLE001 - the parent process logs it
        return WorkerError(traceback.format_exc())


def _respond(message: bytes) -> WorkerResponse:
    request = _request_decoder.decode(message)
    started = time.process_time()
    result = handle_request(request, set_cpu_timer)
    set_cpu_timer(0)
    return WorkerResponse(result, time.process_time() - started)


def main() -> None:
    prepare_process()
    sys.set_int_max_str_digits(0)  # Error messages can contain huge numbers. The CPU timer bounds the cost.
    compile_schema({})  # Load the library now, so that the time does not count against a request.
    limit_memory(sandbox_limit(MAX_MEMORY_BYTES))
    serve(_respond)


def _check_schema(request: CheckSchema) -> WorkerResult:
    try:
        schema = parse_json(request.schema)
        weight = _weight(schema, is_stored=request.is_stored)
        is_complex = _compile(schema).has_complex_patterns
    except InvalidJson:
        return _errors_found(FieldError("", "the schema is not valid JSON or is nested too deeply"))
    except InvalidSchema as error:
        return _errors_found(FieldError(error.pointer, error.detail))
    except SchemaCompileError as invalid:
        return _errors_found(invalid.error)
    ignored = [] if request.is_stored else describe_ignored(schema)
    return SchemaAccepted(None if is_complex else weight, tuple(ignored))


def _compile(schema: object) -> _Compiled:
    """Compile a schema. If that fails, try again and allow regular expressions that need backtracking."""
    started = time.process_time()
    try:
        compiled, is_complex = compile_schema(schema), False
    except SchemaCompileError:
        compiled, is_complex = compile_with_complex_patterns(schema), True
    return _Compiled(compiled, is_complex, time.process_time() - started)


def _weight(schema: object, *, is_stored: bool) -> int | None:
    """Return the schema's weight, or None if it has no known bound. Raises `InvalidSchema`."""
    try:
        cost = analyze_schema(schema)
    except InvalidSchema:
        if is_stored and isinstance(schema, dict):
            return None
        raise
    return cost.weight if cost.is_bounded else None


def _cached(text: bytes) -> CompiledSchema:
    if text not in _compiled:
        seconds = sum(entry.seconds for entry in _compiled.values())
        if len(_compiled) >= _MAX_CACHED_SCHEMAS or seconds > _MAX_CACHED_SECONDS:
            _compiled.clear()
        _compiled[text] = _compile(parse_json(text))
    return _compiled[text].schema


def _validate(compiled: CompiledSchema, payload: bytes) -> list[FieldError]:
    if is_too_deep(payload):  # With a recursive schema, the validator would overflow the stack and crash.
        return [INVALID_JSON]
    try:
        return validation_errors(compiled, parse_json(payload))
    except InvalidJson:
        return [INVALID_JSON]


def _errors_found(*errors: FieldError) -> ErrorsFound:
    return ErrorsFound([(error.pointer, error.detail) for error in errors])


if __name__ == "__main__":
    main()
