"""Run one script in a fresh QuickJS context.

A "prelude" is JavaScript that runs before the script and adds "features" such as `URL` or `console`. The `features`
module chooses them from the script's text. A prelude reports back through globals that start with two underscores.

JavaScript's numbers are doubles, which would round a large integer such as a 64-bit ID. To keep its digits, a script
may run several times, with different representations (`Integers`):

- EXACT: every large integer is a BigInt. This run comes first.
- MIXED: the input has BigInts, but the script's own parsing and conversions give doubles.
- BOXED: every large integer is an object (a "box") that becomes a double in arithmetic.
"""

import json
import re
import time
from contextlib import suppress

import msgspec
import quickjs

from relay.domain.transformations.mistakes import property_warnings
from relay.domain.transformations.script import (
    MAX_LOG_LINES,
    MAX_MEMORY_BYTES,
    MAX_MESSAGE_LENGTH,
    OUT_OF_MEMORY,
    OUT_OF_TIME,
    FailureKind,
    ScriptFailure,
)
from relay.sandbox.javascript.features import SOURCES, exact_prelude, needs_python, prepare, used_features
from relay.sandbox.javascript.long_numbers import (
    Integers,
    differ_only_by_rounding,
    has_new_long_integer,
    has_rounded_integer,
    knows_bigints,
    needs_bigints,
    with_bigints_as_numbers,
    with_boxes_as_numbers,
    with_checked_division,
    with_exact_literals,
)
from relay.sandbox.javascript.messages import Call, Request, Response

_NO_CALL = Call(b"{}", b"{}", 0, "", 0)
_CANCELED = b'{"cancel":true}'
_MAX_PROPERTIES_LENGTH = 256 * 1024

# Captures the line of a stack frame that ends in `<input>:LINE:COLUMN`. It skips the frame directly above
# `JSON.parse`, whose position is in the parsed text and not in the script.
_FRAME = re.compile(r"<input>:(\d{1,6}):\d+\)?$(?!\n    at parse \(native\))", re.MULTILINE)

_NOT_JSON = ScriptFailure(FailureKind.INVALID_PAYLOAD, "The payload is not valid JSON, or is nested too deeply.")
_HAS_NUL = ScriptFailure(FailureKind.EXCEPTION, "The script contains a NUL character. Write it as \\0.")
_NO_WEBHOOK = ScriptFailure(
    FailureKind.INVALID_OUTPUT, "The handler must return the webhook object, and cannot be async."
)
_NOT_PLAIN = ScriptFailure(
    FailureKind.INVALID_OUTPUT, "`headers` must be a plain object. Convert a Map with Object.fromEntries."
)
_THREW_NULL = ScriptFailure(FailureKind.EXCEPTION, "The script threw null, or had no memory left to create an error.")
_TOO_LARGE = ScriptFailure(FailureKind.INVALID_OUTPUT, "The returned URL or headers are too large.")
_ROUNDED = ScriptFailure(
    FailureKind.INVALID_OUTPUT,
    "The output has a large integer that was rounded by a conversion such as Number or parseInt. "
    "Leave the integer as it is, or use BigInt(value) or String(value).",
)
_BIGINT_ERRORS = ("TypeError: cannot convert BigInt to number", "TypeError: bigint argument with unary +")
_BIGINT_REMEDY = ". Large integers are BigInts. Compare them with < and >, and write 1n for 1, or use Number(value)."
# The errors that a script may get from using a BigInt as a double.
_NEEDS_DOUBLE = re.compile(r"TypeError: (not a function|.*bigint)", re.IGNORECASE)
_CAUGHT_BIGINT = f"The script caught an error from calculating with a large integer{_BIGINT_REMEDY}"
_INVALID_FORMAT = re.compile(r"(Range|Type)Error: Invalid [\w ]+ for formatting: ")
# `run_script` handles this failure by adding the feature "python". A user sees it only if it then happens again.
_NEEDS_PYTHON = ScriptFailure(FailureKind.EXCEPTION, "The script changed a global that starts with two underscores.")
_ENGINE_LIMITS = {
    "InternalError: interrupted": OUT_OF_TIME,
    "InternalError: out of memory": OUT_OF_MEMORY,
    "InternalError: out of memory in regexp execution": OUT_OF_MEMORY,
    "null": OUT_OF_MEMORY,  # The engine had no memory left for an error object.
}


def run_script(request: Request) -> Response:
    """Run a script. If it fails for lack of a feature that its code did not reveal, add that and run it again."""
    call = request.call or _NO_CALL
    # The engine takes C strings, which end at a NUL.
    if b"\0" in request.code:
        return Response(failure=_HAS_NUL)
    if b"\0" in call.payload:
        return Response(failure=_NOT_JSON)
    deadline = time.process_time() + request.seconds
    extra_features: frozenset[str] = frozenset()
    while True:
        response = _run_keeping_digits(request, extra_features, deadline)
        feature = _missing_feature(response.failure) if response.failure else None
        if not feature or feature in extra_features:
            return response
        extra_features |= {feature}


def _missing_feature(failure: ScriptFailure) -> str | None:
    """Return the feature that may cure a failure: calls into Python, or tolerance of invalid formatting options."""
    if failure is _NEEDS_PYTHON:
        return "python"
    return "lenient" if _INVALID_FORMAT.match(failure.message) else None


def _run_keeping_digits(request: Request, extra_features: frozenset[str], deadline: float) -> Response:
    """Run a script with BigInts. If it uses one as a double, try the MIXED and then the BOXED representation.

    The output of those two normally counts only if a run with plain doubles gives the same, apart from rounding. If
    neither counts, return the first run's failure, or the MIXED output if the script was written for BigInts.
    `extra_features` are the features that earlier runs lacked.
    """

    def remaining() -> Request:
        """Return the request with only the CPU time that is left."""
        return msgspec.structs.replace(request, seconds=max(deadline - time.process_time(), 0.001))

    exact = _run(remaining(), extra_features, Integers.EXACT)
    if not (exact.failure and _NEEDS_DOUBLE.match(exact.failure.message)):
        return exact
    mixed = _run(remaining(), extra_features, Integers.MIXED)
    # A script that was written for BigInts may differ from Node.js on purpose, and may catch BigInt errors.
    is_for_bigints = knows_bigints(request.code) and not mixed.failure
    if _has_unrelated_failure(mixed) or (is_for_bigints and not mixed.caught_bigint):
        return mixed
    # A double never equals a BigInt or a box, so mixing them can change the script's decisions.
    if _agrees_with_doubles(remaining(), extra_features, mixed):
        return mixed
    if not needs_bigints(request.code):
        boxed = _run(remaining(), extra_features, Integers.BOXED)
        if _has_unrelated_failure(boxed) and not is_for_bigints:
            return boxed
        if _agrees_with_doubles(remaining(), extra_features, boxed):
            return boxed
    # If time ran out, a comparison above may have been interrupted. Choosing by it could differ on a retry.
    if time.process_time() >= deadline:
        return Response(failure=OUT_OF_TIME)
    return mixed if is_for_bigints else exact


def _has_unrelated_failure(response: Response) -> bool:
    """Return whether a run failed for a reason other than large integers."""
    failure = response.failure
    return failure is not None and failure is not _ROUNDED and not _NEEDS_DOUBLE.match(failure.message)


def _agrees_with_doubles(request: Request, extra_features: frozenset[str], response: Response) -> bool:
    """Return whether a run without any BigInts, as in Node.js, gives `response` apart from rounding."""
    if response.failure:
        return False
    call, features = request.call or _NO_CALL, used_features(request.code) | extra_features
    context = _new_context(features, request.seconds)
    try:
        call_handler = _set_up(context, call, prepare(context, features, call), number_prelude=None)
        _define_handler(context, request.code)
        plain = _read_output(call_handler(), call.max_body_bytes)
    except quickjs.JSException, TypeError, ValueError:
        return False
    body = call.payload if response.body is None else response.body
    pairs = ((response.properties, plain.properties), (body, plain.body or b""))
    return all(differ_only_by_rounding(*pair) for pair in pairs)


def _run(request: Request, extra_features: frozenset[str], integers: Integers) -> Response:
    """Run a script once, with one representation of large integers."""
    call = request.call or _NO_CALL
    input_text = call.properties + b" " + call.payload
    code, id_literals = with_exact_literals(request.code, input_text, integers)
    features = used_features(code) | extra_features
    input_and_code = input_text + b" " + code
    # This prelude keeps the digits of long numbers. It is None if the script cannot meet one.
    number_prelude = exact_prelude(input_and_code, features, id_literals, integers)
    has_long_numbers = number_prelude is not None
    expects_doubles = has_long_numbers and (integers is Integers.BOXED or not knows_bigints(request.code))
    if expects_doubles:
        code = _adapt_to_large_integers(code, integers)
    # Exact arithmetic can produce the same digits as rounding, so check the output only if doubles may be involved.
    may_round = has_long_numbers and (expects_doubles or integers is Integers.MIXED or "conversion" in features)
    is_rounded = has_new_long_integer if integers is Integers.BOXED else has_rounded_integer
    context = _new_context(features, request.seconds)
    try:
        call_handler = _set_up(context, call, prepare(context, features, call), number_prelude)
    except (quickjs.JSException, UnicodeDecodeError) as error:
        return Response(failure=_ENGINE_LIMITS.get(str(error).partition("\n")[0], _NOT_JSON))
    deadline = time.process_time() + request.seconds
    try:
        _define_handler(context, code)
        if request.call is None:  # The request is only to check the script.
            context.eval(SOURCES["check"])
            return Response()
        may_catch_bigint_errors = integers is Integers.MIXED and not expects_doubles
        if "catch" in features and not may_catch_bigint_errors:
            output = _call_strictly(context, call_handler)
        else:
            output = call_handler()
        response = _read_output(output, call.max_body_bytes)
        if failure := _hidden_failure(context, features, deadline):
            response = Response(failure=failure)
        elif may_round and is_rounded(input_and_code, response.properties + b" " + (response.body or b"")):
            response = Response(failure=_ROUNDED)
        elif response.body and _is_unchanged(call, response.body):
            response.body = None  # The original payload is sent.
        if call.is_preview and not response.failure and response.properties != _CANCELED:
            response.warnings = _ignored_properties(context, call)
    except (quickjs.JSException, TypeError, ValueError) as error:
        is_late = time.process_time() >= deadline
        response = Response(failure=OUT_OF_TIME if is_late else _describe(str(error), request.code))
    return _with_reports(context, response, has_logs="console" in features, has_warnings=call.is_preview)


def _call_strictly(context: quickjs.Context, call_handler: quickjs.Object) -> object:
    """Call the handler. If it caught a BigInt error, raise that error, because its `catch` was meant for bad input."""
    try:
        return call_handler()
    finally:
        if _is_set(context, "__caughtBigInt"):
            context.eval("throw __bigIntError")


def _adapt_to_large_integers(code: bytes, integers: Integers) -> bytes:
    """Rewrite a script whose author expects only doubles."""
    if integers is Integers.BOXED:
        return with_boxes_as_numbers(code)
    return with_checked_division(code if integers is Integers.MIXED else with_bigints_as_numbers(code))


def _with_reports(context: quickjs.Context, response: Response, *, has_logs: bool, has_warnings: bool) -> Response:
    """Add the logs and warnings that the prelude recorded. Fail instead if the run needed calls into Python."""
    if _is_set(context, "__needsPython"):
        return Response(failure=_NEEDS_PYTHON)
    if _is_set(context, "__caughtBigInt") and not response.failure:
        response.caught_bigint = True
        response.warnings += (_CAUGHT_BIGINT,)
    if has_logs:
        response.logs = _read_lines(context, "__logs")
    if has_warnings:
        response.warnings += _read_lines(context, "__warnings")
    return response


def _ignored_properties(context: quickjs.Context, call: Call) -> tuple[str, ...]:
    """Return warnings about the properties of the handler's result that Relay does not read."""
    context.eval(SOURCES["changed_properties"])(call.properties.decode())
    return tuple(property_warnings(_read_lines(context, "__changed")))


def _is_set(context: quickjs.Context, flag: str) -> bool:
    try:
        return context.get(flag) is True
    except quickjs.JSException, TypeError, ValueError:  # The script replaced it with an unreadable value.
        return False


def _new_context(features: frozenset[str], seconds: float) -> quickjs.Context:
    context = quickjs.Context()
    context.set_memory_limit(MAX_MEMORY_BYTES)
    # The engine cannot call Python while it has a time limit. The kernel's timer still stops such a script.
    if not needs_python(features):
        context.set_time_limit(seconds)
    return context


def _set_up(context: quickjs.Context, call: Call, prelude: str, number_prelude: str | None) -> quickjs.Object:
    """Run the preludes, parse the input, and return a function that calls the handler."""
    exact_json = context.eval(number_prelude) if number_prelude else None
    return context.eval(prelude + SOURCES["setup"])(call.properties.decode(), call.payload.decode(), exact_json)


def _define_handler(context: quickjs.Context, code: bytes) -> None:
    with suppress(TypeError, ValueError):  # Python cannot represent the last statement's value, which is unused.
        context.eval(f"\n{code.decode()}")


def _hidden_failure(context: quickjs.Context, features: frozenset[str], deadline: float) -> ScriptFailure | None:
    """Return a limit that the script exceeded although its handler returned."""
    # A promise swallows the engine's interrupt, and the handler then returns with its work half done.
    if time.process_time() >= deadline:
        return OUT_OF_TIME
    return OUT_OF_MEMORY if "catch" in features and context.get("__outOfMemory") else None


def _is_unchanged(call: Call, body: bytes) -> bool:
    """Return whether a handler that changes nothing would also produce `body`."""
    if body == call.payload:
        return True
    # If a key repeats, the original payload has values that the script never saw, so it must not be sent instead.
    if _clearly_differs(call.payload, body) or _may_repeat_keys(call.payload):
        return False
    # Use a fresh context, because the script may have changed how its own context serializes values.
    number_prelude = exact_prelude(call.payload)
    call_identity = _set_up(quickjs.Context(), call, "var handler = (webhook) => webhook;", number_prelude)
    return body == _read_output(call_identity(), call.max_body_bytes).body


def _clearly_differs(payload: bytes, body: bytes) -> bool:
    """Detect most changes without a second context. Serializing keeps the number of commas, unless one was escaped."""
    # An escaped comma is `\u002c` or `\u002C`.
    if payload.count(b",") != body.count(b",") and rb"\u002" not in payload:
        return True
    try:
        return bool(msgspec.json.decode(payload) != msgspec.json.decode(body))
    except msgspec.DecodeError, RecursionError:  # The engine accepts more.
        return False


def _may_repeat_keys(payload: bytes) -> bool:
    objects: list[list[tuple[str, object]]] = []
    try:
        json.loads(payload.decode(), object_pairs_hook=objects.append, parse_int=str)
    except ValueError, RecursionError:
        return True
    return any(len(dict(pairs)) < len(pairs) for pairs in objects)


def _read_output(output: object, max_body_bytes: int) -> Response:
    """Split the handler's output, which is the webhook's properties as JSON, a newline, and the body."""
    if not isinstance(output, str):
        return Response(failure=_NOT_PLAIN if output is False else _NO_WEBHOOK)
    properties, _, body = output.encode().partition(b"\n")
    if len(properties) > _MAX_PROPERTIES_LENGTH:
        return Response(failure=_TOO_LARGE)
    # One extra byte is enough for the parent to reject the body.
    return Response(properties, body[: max_body_bytes + 1])


def _read_lines(context: quickjs.Context, name: str) -> tuple[str, ...]:
    """Return the strings in the global array `name`, cut to the limits for logs."""
    context.set_memory_limit(2 * MAX_MEMORY_BYTES)  # The script may have left no memory to serialize the array.
    try:
        array = context.get(name)
        lines = msgspec.json.decode(array.json(), type=list[str]) if isinstance(array, quickjs.Object) else []
    except quickjs.JSException, ValueError, TypeError:
        return (f"{name} is unreadable, because the script changed it.",)
    return tuple(line[:MAX_MESSAGE_LENGTH] for line in lines[:MAX_LOG_LINES])


def _describe(error: str, code: bytes) -> ScriptFailure:
    """Convert an exception's text, which is its message and then its stack, to a failure."""
    message, _, stack = error.removesuffix("\nundefined").removesuffix("\nnull").partition("\n    at ")
    message = message.strip()[:MAX_MESSAGE_LENGTH]
    if message == "null" and b"throw" in code:
        return _THREW_NULL
    if message in _BIGINT_ERRORS:
        message += _BIGINT_REMEDY
    if message == "ReferenceError: Intl is not defined":
        message += ". Use the toLocaleString method of a number or a date."
    # Line 1 is the prelude. The script starts on line 2, because `_define_handler` puts a newline before it.
    script_lines = [number - 1 for number in map(int, _FRAME.findall(stack)) if number > 1]
    line = script_lines[0] if script_lines else None
    return _ENGINE_LIMITS.get(message) or ScriptFailure(FailureKind.EXCEPTION, message, line)
