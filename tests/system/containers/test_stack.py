"""The Compose stack on a Docker engine. The commands come from docs/operations/deployment.md."""

import json

import pytest

from tests.ops.dashboard import read_dashboard
from tests.system.containers.deployments import DEPLOYMENT, Stack
from tests.system.containers.engine import USES_OWN_ENGINE, wait_until

pytestmark = [pytest.mark.slow, pytest.mark.timeout(1800)]


@pytest.fixture(scope="module")
def stack(engine, awkward_clone):
    """The demonstration stack, after the manual's commands have sent an event."""
    with Stack(engine, awkward_clone) as stack:
        stack.up()
        stack.shell(stack.recipe(DEPLOYMENT, "docker compose exec gateway relay endpoints"))
        yield stack


def test_delivers_the_manuals_event(stack):
    command = ("exec", "gateway", "relay", "events", "list", "--status", "delivered", "--json")

    wait_until("the delivery", lambda: json.loads(stack.compose(*command)))


def test_rejects_unauthenticated_requests(engine, stack):
    assert engine.request(f"{stack.url()}/v1/events", {"type": "order.paid"})[0] == 401


def test_init_keeps_its_keys_private_and_can_run_again(engine, stack):
    read_keys = ("exec", "gateway", "cat", "/keys/api.key", "/keys/secret.key")
    keys = stack.compose(*read_keys).split()

    engine.docker("start", "--attach", f"{stack.name}-init-1")

    assert stack.compose(*read_keys).split() == keys
    assert [key for key in keys if key in engine.logs(f"{stack.name}-init-1")] == []
    assert stack.compose("exec", "gateway", "sh", "-c", "stat --format=%a /keys/*").split() == ["600", "600"]


def test_init_reports_a_wrong_password_without_a_traceback(engine, stack):
    command = ("docker", "compose", "run", "--rm", "--no-deps", "--env=PGPASSWORD=wrong", "init")

    result = engine.run(*command, directory=stack.clone.directory, variables=stack.variables, check=False)

    assert (result.returncode, "password" in result.stderr, "Traceback" in result.stderr) == (1, True, False)


def test_role_owns_its_database_and_is_not_a_superuser(stack):
    query = (
        "select rolsuper, rolcreaterole, rolcreatedb, pg_has_role('relay', 'pg_monitor', 'member'),"
        " (select datdba = pg_roles.oid from pg_database where datname = 'relay') from pg_roles where rolname = 'relay'"
    )

    assert stack.compose("exec", "postgres", "psql", "--username=relay", "-Atc", query) == "f|f|f|t|t"


def test_grafanas_user_can_read_its_files(stack):
    for name in ("grafana.ini", "dashboards/relay.json", "provisioning/datasources/prometheus.yml"):
        expected = (stack.clone.directory / "ops/grafana" / name).read_text().strip()
        assert stack.compose("exec", "grafana", "cat", f"/etc/grafana/{name}") == expected


@pytest.mark.skipif(not USES_OWN_ENGINE, reason="the private engine has no real Grafana; run `make test-compose`")
def test_grafana_serves_the_dashboard_and_its_data(engine, stack):
    url = stack.url("grafana", "3000")

    def has_data(expression):
        datasource = {"type": "prometheus", "uid": "relay-prometheus"}
        query = {"refId": "A", "datasource": datasource, "expr": expression, "instant": True}
        result = engine.json(f"{url}/api/ds/query", {"from": "now-5m", "to": "now", "queries": [query]})
        return any(any(frame["data"]["values"]) for frame in result["results"]["A"].get("frames", ()))

    served = engine.json(f"{url}/api/dashboards/uid/relay")["dashboard"]

    assert served["panels"] == read_dashboard()["panels"]
    stack.wait_until_every_query_has_data(has_data)


def test_up_loads_a_changed_alert_rule(stack):
    rules = stack.clone.directory / "ops/prometheus/rules/added.yml"
    rules.write_text("groups: [{name: added, rules: [{alert: Added, expr: vector(0) > 1}]}]\n")
    try:
        stack.shell("docker compose up --build --detach --wait prometheus")
    finally:
        rules.unlink()

    assert ("Added", {}) in stack.loaded_alerts()


def test_production_stack_starts_with_special_characters_in_its_passwords(engine, awkward_clone):
    with Stack(engine, awkward_clone, production=True) as stack:
        stack.variables |= {"POSTGRES_PASSWORD": 'a$b "c"', "POSTGRES_RELAY_PASSWORD": "a/b@c:d#e?f%g h'$i"}
        stack.up()

        assert stack.send()
        endpoint = {"url": "http://testkit:9099/ok"}
        assert engine.request(f"{stack.url()}/v1/endpoints", endpoint, stack.key())[0] in (400, 422)
