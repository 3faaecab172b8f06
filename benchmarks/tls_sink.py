"""Run the load test sink with TLS: `python -m benchmarks.tls_sink CERTIFICATE KEY [SINK OPTIONS]`."""

from __future__ import annotations

import asyncio
import ssl
import sys
from typing import Any

import uvloop

from relay.tools.loadtest import sink


class _Loop(uvloop.Loop):
    """An event loop whose servers use TLS."""

    context: ssl.SSLContext

    # The signature differs from the base class because all arguments are passed through.
    async def create_server(self, *arguments: Any, **options: Any) -> asyncio.AbstractServer:  # type: ignore[override]
        return await super().create_server(*arguments, ssl=self.context, **options)


def main() -> None:
    """Run the sink on the TLS event loop."""
    certificate, key, *others = sys.argv[1:]
    _Loop.context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    _Loop.context.load_cert_chain(certificate, key)
    uvloop.new_event_loop = _Loop
    sink.main(others)


if __name__ == "__main__":
    main()
