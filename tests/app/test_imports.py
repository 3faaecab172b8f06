"""A process's memory and start time depend on what it imports."""

import subprocess
import sys

import pytest

ON_FIRST_USE = {
    "aiokafka",
    "aiormq",
    "aiosmtplib",
    "botocore",
    "cryptography.x509",
    "httpx",
    "jinja2",
    "jsonschema_rs",
    "opentelemetry.sdk",
    "prometheus_client",
    "psutil",
    "psycopg",
    "redis",
    "relay_client",
    "rich",
}

# Each stage imports its modules after those of the stages before it, as a gateway's processes do.
GATEWAY = [
    (
        ["relay.cli.main", "relay.cli.commands.production.gateway"],
        {"asyncpg", "cryptography", "starlette", "pydantic"},
    ),
    (["relay.app.gateway"], {"fastapi", "pycurl", "relay.dispatcher"}),
    (["relay.app.wiring.apis"], {"relay.extras.console", "relay.extras.portal.app", "relay.extras.svix.api.app"}),
]
DISPATCHER = [
    (
        ["relay.cli.commands.production.dispatcher", "relay.cli.commands.get_started.up", "relay.app.dispatcher"],
        {"anyio", "email.message", "fastapi", "pydantic"},
    )
]


@pytest.mark.parametrize(
    "stages", [pytest.param(GATEWAY, id="gateway"), pytest.param(DISPATCHER, id="dispatcher", marks=pytest.mark.slow)]
)
def test_processes_import_only_what_they_need(stages):
    steps = "".join(f"import {', '.join(modules)}; print(*sys.modules)\n" for modules, _ in stages)
    done = subprocess.run([sys.executable, "-c", f"import sys\n{steps}"], capture_output=True, text=True, check=True)
    for (modules, forbidden), loaded in zip(stages, done.stdout.splitlines(), strict=True):
        assert set(loaded.split()) & (forbidden | ON_FIRST_USE) == set(), modules


def test_a_route_is_built_without_pydantic_1_or_other_routes_models():
    script = """
from relay.portability.imports import block_import
block_import("pydantic.v1")
import sys, relay.gateway.api
from relay.services.signals.service import SignalsShown
print("pydantic.v1.main" in sys.modules, SignalsShown.__pydantic_complete__)
"""
    assert subprocess.check_output([sys.executable, "-c", script], text=True).split() == ["False", "False"]
