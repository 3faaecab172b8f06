"""The script worker's entry point. It loads the engine and confines itself before it reads a request.

Confinement is a seccomp filter that limits the process's system calls. Customers' scripts run only with it.
"""

from functools import partial

import msgspec

from relay.domain.transformations.script import OUT_OF_MEMORY, FailureKind, ScriptFailure
from relay.portability.confinement import confine
from relay.portability.resources import limit_memory, sandbox_limit
from relay.sandbox.child import prepare_process, serve, set_cpu_timer
from relay.sandbox.javascript.engine import run_script
from relay.sandbox.javascript.messages import Request, Response

_MAX_PROCESS_BYTES = 1024 * 1024 * 1024

_GRACE_SECONDS = 0.02
"""The time that the engine has to interrupt a script before the kernel kills the process."""

_UNCONFINED = ScriptFailure(FailureKind.UNSUPPORTED, "Customers' scripts run only on Linux servers with seccomp.")

_decoder = msgspec.msgpack.Decoder(Request)


def _respond(message: bytes, *, is_confined: bool) -> Response:
    request = _decoder.decode(message)
    if request.needs_confinement and not is_confined:
        return Response(failure=_UNCONFINED)
    seconds = request.seconds + _GRACE_SECONDS
    set_cpu_timer(seconds)
    try:
        response = run_script(request)
    except MemoryError:
        response = Response(failure=OUT_OF_MEMORY)
    unused_seconds = set_cpu_timer(0)  # 0 stops the timer.
    response.seconds = seconds - unused_seconds
    return response


def main() -> None:
    prepare_process()
    limit_memory(sandbox_limit(_MAX_PROCESS_BYTES))
    serve(partial(_respond, is_confined=confine()))


if __name__ == "__main__":
    main()
