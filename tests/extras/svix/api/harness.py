"""A running Relay, its organizations, and both generations of Svix's Python SDK."""

import importlib
import importlib.util
import sys
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from types import ModuleType

import httpx

from tests.support.installation import NO_CA_CONTEXT, Installation
from tests.support.tools import downloaded

DEADLINE = 60.0
"""A timeout that must not fire, even on a busy machine."""


@dataclass(frozen=True)
class Server:
    """A running Relay. All of its HTTP clients share one connection pool."""

    installation: Installation
    url: str
    operator_key: str
    transport: httpx.HTTPTransport

    @classmethod
    @contextmanager
    def connect(cls, installation, gateway):
        """Create the installation's first key, and yield the server."""
        with httpx.HTTPTransport(verify=NO_CA_CONTEXT) as transport:
            anonymous = httpx.Client(base_url=gateway.url, transport=transport, timeout=DEADLINE)
            created = anonymous.post("/v1/keys", json={"name": "operator", "scopes": ["operator"]})
            yield cls(installation, gateway.url, created.raise_for_status().json()["secret"], transport)

    def client(self, token, prefix="/api/v1"):
        """Return an HTTP client that sends this bearer token, or none. It does not need to be closed."""
        headers = {} if token is None else {"authorization": f"Bearer {token}"}
        return httpx.Client(base_url=self.url + prefix, headers=headers, transport=self.transport, timeout=DEADLINE)

    def create_key(self, tenant, scope):
        """Create a key with one scope in a tenant, and return its secret."""
        key = {"name": scope, "scopes": [scope], "tenant": tenant}
        return self.client(self.operator_key, "/v1").post("/keys", json=key).raise_for_status().json()["secret"]

    def create_organization(self):
        created = self.client(self.operator_key, "/v1").post("/tenants", json={"name": "Acme", "kind": "organization"})
        tenant = created.raise_for_status().json()["id"]
        key = self.create_key(tenant, "admin")
        return Organization(self, tenant, key, self.client(key), self.client(key, "/v1"))


@dataclass(frozen=True)
class Organization:
    """An organization with its admin key. `api` calls `/api/v1` with that key, and `native` calls `/v1`."""

    server: Server
    id: str
    key: str
    api: httpx.Client
    native: httpx.Client

    def portal_token(self, app, **options):
        return self.api.post(f"/auth/app-portal-access/{app}", json=options).raise_for_status().json()["token"]


@dataclass(frozen=True)
class Sdk:
    """One generation of the SDK. `api` has the request models and list options, and `webhooks` has the verifier."""

    generation: int
    api: ModuleType
    exceptions: ModuleType
    webhooks: ModuleType

    @contextmanager
    def client(self, url, token):
        client = self.api.Svix(token, self.api.SvixOptions(server_url=url, timeout=DEADLINE, retry_schedule=[]))
        with client._httpx_client:  # The SDK has no public way to close its connections.
            yield client

    def upsert(self, resource):
        """Return a resource's PUT method, which the generations name differently."""
        return resource.update if self.generation == 1 else resource.upsert


@cache
def load_sdk(generation):
    """Import the SDK. Generation 1 gets another package name, so that both fit in one process."""
    package = "svix"
    if generation == 1:
        package = "svix_1"
        spec = importlib.util.spec_from_file_location(package, downloaded("svix") / "svix" / "__init__.py")
        sys.modules[package] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(sys.modules[package])
    return Sdk(
        generation, *(importlib.import_module(f"{package}.{name}") for name in ("api", "exceptions", "webhooks"))
    )


def error_of(response):
    """Return an error's status and code, or for a 422, its status and the location of its first invalid value."""
    document = response.json()
    if response.status_code == 422:
        assert all(set(item) == {"loc", "msg", "type"} for item in document["detail"]), document
        return 422, ".".join(document["detail"][0]["loc"])
    assert set(document) == {"code", "detail"}, document
    return response.status_code, document["code"]
