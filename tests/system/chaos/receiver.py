"""The server behind the HTTP and SQS endpoints. It records each arrival, and responds as the payload asks.

One thread reads all requests in the order of their connections, so the model's times show their true order. A response
can come later: after a delay, or when an operation releases it. Responses echo the payload, for erasures to remove, and
a vendor's token, which Relay must not store.
"""

import json
import socket
import threading
import time
from contextlib import suppress
from functools import partial
from http.client import parse_headers

from tests.support.installation import LOOPBACK
from tests.system.chaos import responses
from tests.system.chaos.model import TEST_TYPE, TOKEN_HEADER, Arrival
from tests.system.chaos.responses import OK, REJECTED, RESET, RETRY, RETRY_AFTER_SECONDS, SLOW_OK
from tests.system.chaos.timeline import now

SLOW_SECONDS = 0.15
SOCKET_TIMEOUT = 180

_SQS_ERRORS = {RETRY: "InternalFailure", REJECTED: "InvalidMessageContents"}


def record_arrival(endpoint, headers, body, generation, method=None):
    """Add an arrival to the model, with the status of the consumer's response."""
    is_test = headers["relay-event-type"] == TEST_TYPE
    statuses = [endpoint.test_status] if is_test else json.loads(body)["statuses"]
    event_id = headers["relay-event-id"]
    earlier = endpoint.arrivals.setdefault(event_id, [])
    status = responses.adapt(endpoint.consumer, statuses[min(len(earlier), len(statuses) - 1)])
    earlier.append(Arrival(event_id, generation, headers, body, status, method, now(), time.monotonic()))
    return earlier[-1]


def record_response(arrival):
    """Call this before responding, because Relay acts on the response at once."""
    arrival.responded_seconds = time.monotonic()
    arrival.responded_at = now()


class Hold:
    """Withholds the first response to an event at an endpoint."""

    def __init__(self, endpoint=None, event=None):
        self.endpoint, self.event = endpoint, event
        self._respond = None

    @property
    def is_holding(self):
        return self._respond is not None

    def takes(self, endpoint, arrival, respond):
        """Keep the function that responds, if this is the awaited arrival."""
        is_first = endpoint is self.endpoint and endpoint.arrivals[arrival.event_id] == [arrival]
        # An event can arrive before the response that names its ID.
        is_awaited = is_first and self.event.private.encode() in arrival.body
        if is_awaited:
            self._respond = respond
        return is_awaited

    def release(self):
        respond, self._respond = self._respond, None
        if respond:
            respond()


class Receiver:
    """Serves each of `endpoints` at `/<name>`, or as the queue `<name>.fifo`."""

    def __init__(self, endpoints):
        self.hold = Hold()
        self._endpoints = endpoints
        self._listener = socket.create_server((LOOPBACK, 0), backlog=512)
        self._timers = []
        self._is_closing = False
        self._thread = threading.Thread(target=self._serve, name="receiver", daemon=True)
        self.port = self._listener.getsockname()[1]
        self.url = f"http://{LOOPBACK}:{self.port}"

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._is_closing = True
        if self.hold.endpoint and self.hold.endpoint.consumer != "pull":
            self.hold.release()
        socket.create_connection(self._listener.getsockname()).close()
        self._thread.join(SOCKET_TIMEOUT)
        self._listener.close()
        self._finish_slow_responses()

    def flush(self):
        """Return once every request that was sent so far is recorded, and has its response unless it is held."""
        with socket.create_connection(self._listener.getsockname(), SOCKET_TIMEOUT) as connection:
            connection.shutdown(socket.SHUT_WR)
            connection.recv(1)
        self._finish_slow_responses()

    def _finish_slow_responses(self):
        while self._timers:
            self._timers.pop().join(SOCKET_TIMEOUT)

    def _serve(self):
        while not self._is_closing:
            connection, _ = self._listener.accept()
            connection.settimeout(SOCKET_TIMEOUT)
            if request := _read_request(connection):
                self._handle(connection, *request)
            else:
                connection.close()

    def _handle(self, connection, method, path, headers, body):
        if "x-amz-target" in headers:
            message = json.loads(body)
            name = message["QueueUrl"].rpartition("/")[2].removesuffix(".fifo")
            headers = {key.lower(): value["StringValue"] for key, value in message["MessageAttributes"].items()}
            headers["message-group-id"] = message["MessageGroupId"]
            body, generation = message["MessageBody"].encode(), message["MessageDeduplicationId"].rpartition("-")[2]
        else:
            name, generation = path.removeprefix("/"), headers["relay-generation"]
        endpoint = self._endpoints[name]
        arrival = record_arrival(endpoint, headers, body, int(generation), method)
        respond = partial(_respond, connection, endpoint, arrival)
        if self.hold.takes(endpoint, arrival, respond):
            return
        if arrival.status == SLOW_OK:
            timer = threading.Timer(SLOW_SECONDS, respond)
            timer.start()
            self._timers.append(timer)
        else:
            respond()


def _read_request(connection):
    """Return the method, path, headers and body, or None if the connection ended first."""
    with suppress(ConnectionError), connection.makefile("rb") as stream:
        words = stream.readline().decode().split()
        headers = {name.lower(): value for name, value in parse_headers(stream).items()}
        if "content-length" in headers:
            body = stream.read(int(headers["content-length"]))
            if len(body) == int(headers["content-length"]):
                return words[0], words[1], headers, body
    return None


def _respond(connection, endpoint, arrival):
    private, token = json.loads(arrival.body).get("private"), arrival.headers.get(TOKEN_HEADER, "")
    body = arrival.body + token.encode()
    status = arrival.status
    if endpoint.consumer == "sqs":
        error = _SQS_ERRORS.get(status)
        status = status if error else OK
        body = json.dumps({"__type": error, "message": private} if error else {"MessageId": private or "m1"}).encode()
    lines = [f"HTTP/1.0 {status} Echo", f"content-length: {len(body)}", f"x-echo: {private}{token}"]
    if arrival.status in RETRY_AFTER_SECONDS:
        lines.append(f"retry-after: {RETRY_AFTER_SECONDS[arrival.status]}")
    record_response(arrival)
    with connection, suppress(ConnectionError):  # The dispatcher was killed.
        if arrival.status != RESET:
            connection.sendall("\r\n".join([*lines, "", ""]).encode() + body)
