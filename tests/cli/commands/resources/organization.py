"""Fixtures that run commands as an operator, or as the admin of a new organization."""

import json
import shlex
from contextlib import closing
from uuid import uuid4

import httpx
import pytest

from tests.cli.conftest import EXAMPLE_KEY, Shell
from tests.support.installation import Installation

URL = "http://127.0.0.1:9/hook"
ALL = "endpoints update --all"


@pytest.fixture(scope="module")
def operator(tmp_path_factory, shared_dsn):
    settings = {"RELAY_SECRET_KEYS": EXAMPLE_KEY}
    key = Shell(DATABASE_URL=shared_dsn, **settings).run_json("keys", "create", "--local", "--scope", "operator")
    with closing(Installation(tmp_path_factory.mktemp("bulk"), shared_dsn, settings)) as installation:
        url, headers = installation.gateway().url, {"authorization": f"Bearer {key['secret']}"}
        with httpx.Client(base_url=url, headers=headers, trust_env=False, timeout=30) as http:
            yield http


class Organization:
    """A new organization, and a shell with its admin key."""

    def __init__(self, http):
        self.http = http
        self.id = self.call("POST", "tenants", "acct_default", name="Acme", kind="organization")["id"]
        self.shell = self.shell_in(self.id)

    def call(self, method, path, tenant, /, **body):
        response = self.http.request(method, f"/v1/{path}", json=body or None, headers={"relay-tenant": tenant})
        assert response.is_success, response.text
        return response.json() if response.content else None

    def shell_in(self, tenant, scope="admin"):
        key = self.call("POST", "keys", tenant, name=uuid4().hex, scopes=[scope])
        return Shell(RELAY_URL=str(self.http.base_url), RELAY_API_KEY=key["secret"])

    def add(self, tenant=None, **options):
        tenant = tenant or self.call("PUT", f"tenants/c{uuid4().hex}", self.id, name="Customer")["id"]
        return self.call("POST", "endpoints", tenant, **{"url": URL, "name": "main", **options})

    def on(self, endpoint, method="GET", /, **body):
        return self.call(method, f"endpoints/{endpoint['id']}", endpoint["tenant"], **body)

    def values(self, name, *endpoints):
        return [self.on(each)[name] for each in endpoints]

    def run(self, command, code=0, shell=None):
        done = (shell or self.shell).run(*shlex.split(command))
        assert done.returncode == code, done.stderr
        return json.loads(done.stdout or "null"), done.stderr.decode()


@pytest.fixture
def acme(operator):
    return Organization(operator)
