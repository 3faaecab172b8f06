"""One seed's installation, API client, random choices and model."""

import asyncio
import itertools
import json
import random
import time
from contextlib import ExitStack, contextmanager
from enum import Enum

import asyncpg

from tests.support.installation import LOOPBACK, api, free_port
from tests.system.chaos import fast_paths, model
from tests.system.chaos.receiver import Receiver
from tests.system.chaos.violation import Violation, expect

DEADLINE = 180.0
MIN_POLL_SECONDS, MAX_POLL_SECONDS = 0.08, 0.4

# No request times out and no lease expires, however slow the machine is. Every duplicate therefore has a known cause.
SETTINGS = {
    "connect_timeout_secs": "300",
    "read_timeout_secs": "300",
    "total_timeout_secs": "300",
    "lease_secs": "900",
    "receipt_deadline_secs": "900",
    "poll_secs": "0.25",
    "retry_max_attempts": str(model.MAX_ATTEMPTS),
    "retry_base_secs": str(model.RETRY_BASE_SECONDS),
    "retry_window_secs": str(model.RETRY_WINDOW_SECONDS),
    "retry_jitter": str(model.RETRY_JITTER),
    "breaker_threshold": str(model.BREAKER_THRESHOLD),
    "breaker_cooldown_secs": "0.1",
    "breaker_max_cooldown_secs": "0.3",
}


class Mode(Enum):
    """The processes that make up the installation."""

    SINGLE_WITH_DISPATCHER = 0
    SINGLE = 1
    SEPARATE = 2


class World:
    def __init__(self, installation, seed, queues=None, queue_ports=(), mode=Mode.SEPARATE):
        """`queues` maps a consumer's name to a function that creates a real queue. They replace the SQS stub."""
        self.queue_factories = queues or {}
        self.queue_ports = queue_ports
        self.queue_consumers = tuple(queues or ["sqs"])
        self.queues = {}
        self.installation = installation
        self._gateway_settings = SETTINGS | {"bind": f"{LOOPBACK}:{free_port()}"}
        if mode is Mode.SEPARATE:
            self.gateway, self.dispatchers = installation.gateway(**self._gateway_settings), []
        else:
            self.gateway = installation.up("--single-process", **self._gateway_settings)
            self.dispatchers = [self.gateway]
        if mode is not Mode.SINGLE:
            self.dispatchers.append(installation.dispatcher(**SETTINGS))
        self.offers_leases = mode is not Mode.SEPARATE and "RELAY_BROKER_URL" not in installation.environment
        self.killed_at = -1
        self.seed = seed
        self.uses_batches = False
        self.rng = random.Random(seed)
        self.numbers = itertools.count(1)
        self.organization = model.Customer(model.ORGANIZATION)
        self.default_channel = None
        self.outsider = None
        """A customer's endpoint on `own_server`."""
        self.all_customers = []
        self.all_endpoints = {}
        self.log = []
        self._decks = {}
        self._started = time.monotonic()

    @contextmanager
    def connected(self):
        """Start the receivers, create an organization, and use its admin key for later calls."""
        with (
            self._connected_to_database(),
            api(self.gateway) as self._client,
            Receiver(self.all_endpoints) as self.receiver,
            Receiver(self.all_endpoints) as self.own_server,
        ):
            fast_paths.trace(self)
            self._use_new_key("operator")
            organization = {"id": model.ORGANIZATION, "name": "Acme", "kind": "organization"}
            self._client.post("/v1/tenants", json=organization, timeout=DEADLINE).raise_for_status()
            self._use_new_key("admin", tenant=model.ORGANIZATION)
            assert all(each.started for each in self.dispatchers)
            yield

    def configure_next_starts(self, **settings):
        """Give every process these settings when it restarts."""
        self._gateway_settings |= settings
        for service in self.installation.services:
            service.configure(**settings)

    def flush_receivers(self):
        self.receiver.flush()
        self.own_server.flush()

    def start_gateway_only(self):
        """Replace a single process that has exited with a gateway, so that the API responds while nothing is sent."""
        gateway = self.installation.gateway(**self._gateway_settings)
        assert gateway.started
        return gateway

    @property
    def customers(self):
        return [each for each in self.all_customers if not each.is_deleted]

    @property
    def endpoints(self):
        return [endpoint for customer in self.customers for endpoint in customer.endpoints]

    def deal(self, purpose, values):
        """Choose at random, but use every value before repeating one, so that each seed covers them all."""
        deck = self._decks.setdefault(purpose, [])
        if not deck:
            deck += self.rng.sample(values, len(values))
        return deck.pop()

    def begin(self, operation):
        self.log.append(f"{time.monotonic() - self._started:5.1f} s {operation}")

    def note(self, text):
        """Add a detail to the current operation's log entry."""
        self.log.append(f"          {text}")

    def send(self, method, url, **options):
        """Send a request, and repeat it after a 503, as a client should."""
        deadline = time.monotonic() + DEADLINE
        while True:
            response = self._client.request(method, url, timeout=DEADLINE, **options)
            if response.status_code != 503 or time.monotonic() > deadline:
                return response
            time.sleep(MAX_POLL_SECONDS)

    def request(self, customer, method, path, body=None, *, headers=(), params=None):
        """Send a request in a customer, or in the organization. A body is JSON, as a value or as bytes."""
        headers = dict(headers) | ({"relay-tenant": customer.uid} if customer else {})
        return self.send(method, f"/v1/{path}", params=params, **_with_body(body, headers))

    def call(self, customer, method, path, body=None, **options):
        return _result(self.request(customer, method, path, body, **options))

    def call_endpoint(self, endpoint, method, path="", body=None, **options):
        return self.call(endpoint.customer, method, f"endpoints/{endpoint.id}{path}", body, **options)

    def call_svix(self, customer, method, path, body=None, *, headers=()):
        return _result(self.send(method, f"/api/v1/app/{customer.uid}/{path}", **_with_body(body, dict(headers))))

    def edit(self, endpoint, **fields):
        with endpoint.revision.changing(None):
            self.call_endpoint(endpoint, "PATCH", body=fields)

    def apply(self, config, **options):
        """Apply a configuration to the organization, and return the actions that Relay took."""
        applied = self.call(None, "POST", "config/apply", {"config": config, **options})
        return [change["action"] for change in applied["changes"]]

    def update_all(self, endpoints, *options):
        """Run `relay endpoints update --all`, which must change exactly these endpoints."""
        with ExitStack() as changes:
            for endpoint in endpoints:
                changes.enter_context(endpoint.revision.changing(None))
            result = self.installation.run(
                "endpoints", "update", "--all", "--yes", "--json", *options, timeout=DEADLINE
            )
        expect("valid_requests_succeed", result.returncode, 0, f"updating all endpoints ({result.stderr})")
        expect("jobs_count_their_work", json.loads(result.stdout)["updated"], len(endpoints), "updating all endpoints")

    def rows(self, customer, path, **params):
        """Yield the rows of every page of a list."""
        while True:
            page = self.call(customer, "GET", path, params={"limit": 100, **params})
            yield from page["data"]
            if not page["next_cursor"]:
                return
            params["cursor"] = page["next_cursor"]

    def deliveries(self, endpoint):
        """Return the API's view of an endpoint's deliveries, by event ID."""
        return {row["event_id"]: row for row in self.rows(endpoint.customer, f"endpoints/{endpoint.id}/deliveries")}

    def fetch(self, sql, *arguments):
        return self._runner.run(self._database.fetch(sql, *arguments))

    def wait_for_no(self, description, find):
        """Poll until `find` returns an empty list."""
        deadline, interval = time.monotonic() + DEADLINE, MIN_POLL_SECONDS
        while found := find():
            if time.monotonic() > deadline:
                raise Violation("nothing_stalls", f"{description} after {DEADLINE:g} s: {found[:5]}")
            time.sleep(interval)
            interval = min(interval * 2, MAX_POLL_SECONDS)

    def wait_for_job(self, customer, path):
        """Return a job once it is done."""
        job = {}

        def unfinished():
            job.update(self.call(customer, "GET", path))
            return [] if job["status"] == "done" else [job]

        self.wait_for_no("unfinished job", unfinished)
        return job

    def wait_for_state(self, endpoint, state):
        def others():
            return list({self.call_endpoint(endpoint, "GET")["state"]} - {state})

        self.wait_for_no(f"{endpoint} is not {state}", others)

    @contextmanager
    def _connected_to_database(self):
        """Keep one connection, because opening one costs far more CPU time than a query."""
        with asyncio.Runner() as self._runner:
            self._database = self._runner.run(asyncpg.connect(self.installation.dsn, timeout=DEADLINE))
            try:
                yield
            finally:
                self._runner.run(self._database.close())

    def _use_new_key(self, scope, **fields):
        key = self.send("POST", "/v1/keys", json={"name": scope, "scopes": [scope], **fields}).raise_for_status()
        secret = key.json()["secret"]
        self._client.headers["authorization"] = f"Bearer {secret}"
        self.installation.environment |= {"RELAY_URL": self.gateway.url, "RELAY_API_KEY": secret}


def _with_body(body, headers):
    if isinstance(body, bytes):
        return {"content": body, "headers": headers | {"content-type": "application/json"}}
    return {"json": body, "headers": headers}


def _result(response):
    if not response.is_success:
        request = f"{response.request.method} {response.request.url.path}"
        raise Violation("valid_requests_succeed", f"{request} returned {response.status_code}: {response.text}")
    return response.json() if response.content else None
