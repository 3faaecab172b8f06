"""An OTLP span collector on loopback that parses requests with the official protobuf definitions."""

import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import TracebackType
from typing import Any, Self

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTraceServiceRequest,
    ExportTraceServiceResponse,
)
from opentelemetry.proto.trace.v1.trace_pb2 import Span


class Collector:
    """Records every span and responds with `status`. If `silent` is true, it never responds."""

    def __init__(self, *, status: int = 200, silent: bool = False, tls: ssl.SSLContext | None = None) -> None:
        self._scheme = "https" if tls else "http"
        self.status = status
        self.spans: list[Span] = []
        self.resources: list[dict[str, Any]] = []
        self.bodies: list[bytes] = []
        self.requests: list[tuple[str, str]] = []
        self._changed = threading.Condition()
        self._closed = threading.Event()
        collector = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                collector.record(self.path, self.headers["Content-Type"], body)
                if silent:
                    collector.wait_until_closed()
                    return
                response = ExportTraceServiceResponse().SerializeToString()
                self.send_response(collector.status)
                self.send_header("Content-Length", str(len(response)))
                self.end_headers()
                self.wfile.write(response)

            def log_message(self, *_: object) -> None:
                return

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.daemon_threads = True
        if tls:
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        self._serving = threading.Thread(target=self._server.serve_forever, args=(0.05,))

    @property
    def url(self) -> str:
        return f"{self._scheme}://127.0.0.1:{self._server.server_port}"

    def __enter__(self) -> Self:
        self._serving.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._closed.set()
        self._server.shutdown()
        self._serving.join()
        self._server.server_close()

    def wait_until_closed(self) -> None:
        self._closed.wait()

    def record(self, path: str, content_type: str, body: bytes) -> None:
        request = ExportTraceServiceRequest.FromString(body)
        with self._changed:
            self.requests.append((path, content_type))
            self.bodies.append(body)
            if self.status == 200:
                for each in request.resource_spans:
                    self.resources.append(attributes(each.resource))
                    for scope in each.scope_spans:
                        self.spans += scope.spans
            self._changed.notify_all()

    def wait_for_spans(self, count: int, timeout: float = 60.0) -> list[Span]:
        """Wait for `count` spans, and return all spans received."""
        with self._changed:
            arrived = self._changed.wait_for(lambda: len(self.spans) >= count, timeout)
            assert arrived, f"received {len(self.spans)} of {count} spans: {[span.name for span in self.spans]}"
            return list(self.spans)

    def wait_for_request(self, timeout: float = 60.0) -> None:
        """Wait for any request, whether or not it was accepted."""
        with self._changed:
            assert self._changed.wait_for(lambda: bool(self.requests), timeout), "the collector received no request"


def attributes(item: Any) -> dict[str, Any]:
    """Return the attributes of a span or resource as plain values."""
    return {each.key: getattr(each.value, each.value.WhichOneof("value")) for each in item.attributes}
