"""The messages between a script worker and its parent."""

import msgspec

from relay.domain.transformations.script import MAX_CPU_SECONDS, ScriptFailure


class Call(msgspec.Struct, array_like=True):
    """The input of a script's `handler` function.

    `properties` is the webhook object without its payload, as JSON. `seed` determines the results of `Math.random`.
    """

    properties: bytes
    payload: bytes
    epoch_milliseconds: int
    seed: str
    max_body_bytes: int
    is_preview: bool = False


class Request(msgspec.Struct, array_like=True):
    """A request to run a script within `seconds` of CPU time. Without a `call`, the script is only checked.

    If `needs_confinement` is set, as for a customer's script, a worker that is not confined refuses to run it.
    """

    code: bytes
    call: Call | None
    needs_confinement: bool
    seconds: float = MAX_CPU_SECONDS


class Response(msgspec.Struct, array_like=True):
    """A failure or a handler's output, with the script's logs, CPU time and warnings.

    `properties` is the returned webhook object without its payload, as JSON. `body` is None if the payload is
    unchanged.
    """

    properties: bytes = b""
    body: bytes | None = None
    failure: ScriptFailure | None = None
    logs: tuple[str, ...] = ()
    seconds: float = 0.0
    warnings: tuple[str, ...] = ()
    caught_bigint: bool = False  # Whether the script caught an error from calculating with a large integer.
