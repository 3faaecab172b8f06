"""Diagnostics describe the running service: `relay doctor`, trace resources and the causes of dead letters."""

import asyncio
import json
import os
import sys

import pytest

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, RELAY, START_SECONDS, add_endpoint, eventually, free_port, post
from tests.support.servers.collector import Collector

pytestmark = pytest.mark.slow

EVENT = b'{"type": "invoice.paid"}'

WITHOUT_IPV6 = """
import os, pathlib, sys
from tests.support import network
inherited = os.readlink("/proc/self/ns/net")
network.isolate()
assert os.readlink("/proc/self/ns/net") != inherited, "no new network namespace"
pathlib.Path("/proc/sys/net/ipv6/conf/lo/disable_ipv6").write_text(sys.argv[1])
os.execv(sys.argv[2], sys.argv[2:])
"""
"""Run a command in a loopback-only network namespace of its own, optionally with IPv6 disabled there."""


@pytest.mark.isolated  # If the doctor ignored the service's settings, it would probe Slack.
def test_doctor_checks_the_settings_of_the_running_service(embedded_installation, receiver):
    service = embedded_installation.up("--replicas", "3", slack_url=receiver.url(""))
    assert service.started
    add_endpoint(service, "slack://T0123/B0456", name="chat", transport="slack", secret="x" * 24)
    del embedded_installation.environment["RELAY_ALLOW_PRIVATE_ENDPOINTS"]
    binds = {f"RELAY_{name}": f"{LOOPBACK}:{free_port()}" for name in ("BIND", "METRICS_BIND", "TESTKIT_BIND")}
    embedded_installation.environment |= {"RELAY_URL": service.url, **binds}
    checks = {each["check"]: each for each in json.loads(embedded_installation.run("doctor").stdout)["checks"]}
    assert [checks[name]["level"] for name in ("quorum", "endpoint chat", "service settings")] == ["ok"] * 3
    assert str(receiver.port) in checks["endpoint chat"]["text"]


@pytest.mark.parametrize(("variables", "name"), [({"OTEL_SERVICE_NAME": "billing"}, "billing"), ({}, "hooks")])
def test_opentelemetry_variables_override_the_resource(installation, variables, name):
    attributes = "service.name=hooks,service.instance.id=pod-7,team=a%20b"
    installation.environment |= {"OTEL_RESOURCE_ATTRIBUTES": attributes, **variables}
    with Collector() as collector:
        gateway = installation.gateway(otlp_endpoint=collector.url)
        assert gateway.started
        assert post(gateway, EVENT).status_code == 202
        collector.wait_for_spans(1)
        assert gateway.stop() == 0
    resource = collector.resources[0]
    assert [resource[key] for key in ("service.name", "service.instance.id", "team")] == [name, "pod-7", "a b"]


@pytest.mark.isolated
@pytest.mark.parametrize(("disabled", "host"), [("1", "[::1]"), ("0", "[fd00::1]")], ids=["disabled", "no_route"])
async def test_ipv6_only_target_ends_as_a_dead_letter_that_names_the_cause(installation, disabled, host):
    if os.geteuid() != 0:
        pytest.skip("only root can configure a nested network namespace")
    gateway = installation.gateway()
    assert gateway.started
    add_endpoint(gateway, f"http://{host}:9/hook", retry={"max_attempts": 2, "window_seconds": 5})
    assert post(gateway, EVENT).status_code == 202
    # The dispatcher reaches the database from its namespace through the Unix socket.
    command = [sys.executable, "-c", WITHOUT_IPV6, disabled, RELAY, "dispatcher"]
    environment = installation.environment | {"RELAY_METRICS_BIND": f"{LOOPBACK}:{free_port()}"}
    dispatcher = await asyncio.create_subprocess_exec(*command, cwd=ROOT, env=environment)
    try:
        dead = "select last_error from deliveries where status = 'dead'"
        (letter,) = await eventually(lambda: installation.fetch(dead), 2 * START_SECONDS, "a dead letter")
    finally:
        dispatcher.terminate()
        await dispatcher.wait()
    assert "IPv6" in letter["last_error"]
