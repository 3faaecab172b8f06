"""Start the Compose stack on Docker, deliver an event, and run the dashboard's queries through Grafana.

Run it as `make test-compose`. The stack gets its own project name and ignores `.env`, so removing it afterward deletes
no other data. It uses the demonstration's ports, subnet and image names, so take that stack down first.
"""

import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import httpx

ROOT = Path(__file__).parents[1]
COMPOSE = ("docker", "compose", "--project-name=relay-check", "--file=docker-compose.yml", f"--env-file={os.devnull}")
GRAFANA_URL = "http://127.0.0.1:3000"
COMMAND_SECONDS = 900.0
WAIT_SECONDS = 120.0


def compose(*arguments: str, stdout: int | None = None) -> str:
    """Run a Compose command. Return its output if `stdout` is a pipe."""
    return subprocess.run(
        [*COMPOSE, *arguments],
        cwd=ROOT,
        env=os.environ | {"SETTINGS_FILE": os.devnull},
        stdin=subprocess.DEVNULL,
        stdout=stdout,
        text=True,
        timeout=COMMAND_SECONDS,
        check=True,
    ).stdout


def relay(*arguments: str) -> Any:
    return json.loads(compose("exec", "-T", "gateway", "relay", *arguments, "--json", stdout=subprocess.PIPE))


def wait_for(description: str, condition: Callable[[], object]) -> None:
    print(f"Waiting for {description}", flush=True)
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"Timed out after {WAIT_SECONDS:.0f} seconds while waiting for {description}.")
        time.sleep(1)


def read(response: httpx.Response) -> Any:
    if response.status_code != httpx.codes.OK:
        sys.exit(f"Grafana returned {response.status_code} for {response.url.path}: {response.text}")
    return response.json()


def has_data(grafana: httpx.Client, expression: str) -> bool:
    """Run a query as a panel does, and return whether it has a result. Exit if the query fails."""
    query = {
        "refId": "A",
        "datasource": {"type": "prometheus", "uid": "relay-prometheus"},
        "expr": expression.replace("$installation", "compose").replace("$__rate_interval", "1m"),
        "instant": True,
    }
    result = read(grafana.post("/api/ds/query", json={"from": "now-5m", "to": "now", "queries": [query]}))
    return any(any(frame["data"]["values"]) for frame in result["results"]["A"].get("frames", ()))


def check_delivery() -> None:
    relay("endpoints", "create", "http://testkit:9099/ok", "--name", "demo")
    relay("send", "order.paid")
    wait_for("the delivery", partial(relay, "events", "list", "--status", "delivered"))


def check_dashboard(grafana: httpx.Client) -> None:
    for job in ("relay-gateway", "relay-dispatcher"):
        is_up = f'up{{job="{job}", installation="$installation"}} == 1'
        wait_for(f"the metrics of {job}", partial(has_data, grafana, is_up))
    panels = read(grafana.get("/api/dashboards/uid/relay"))["dashboard"]["panels"]
    results = [has_data(grafana, target["expr"]) for panel in panels for target in panel.get("targets", ())]
    if not any(results):
        sys.exit("The dashboard has no data. Check its queries and Grafana's provisioning.")
    print(f"Grafana ran the dashboard's {len(results)} queries, and {sum(results)} returned data.")


def main() -> None:
    if shutil.which("docker") is None:
        sys.exit("Cannot find docker. Install Docker with Compose 2.24 or newer.")
    try:
        compose("up", "--build", "--detach", "--wait")
        check_delivery()
        with httpx.Client(base_url=GRAFANA_URL, trust_env=False, timeout=30) as grafana:
            check_dashboard(grafana)
    except BaseException:
        compose("logs", "--tail=100")
        raise
    finally:
        compose("down", "--volumes")


if __name__ == "__main__":
    main()
