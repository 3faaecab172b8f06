"""Read the Grafana dashboard's panels and expressions."""

import json
from typing import Any, NamedTuple

from tests.support.servers.prometheus import OPS

GRAFANA = OPS / "grafana"
DASHBOARD = GRAFANA / "dashboards" / "relay.json"


class Target(NamedTuple):
    """One expression of a panel."""

    panel: str
    ref_id: str
    expression: str

    def __str__(self) -> str:
        return f"{self.panel}, {self.ref_id}"

    def interpolated(self, *, installation: str, rate_interval: str) -> str:
        """Return the expression with Grafana's variables substituted."""
        return self.expression.replace("$installation", installation).replace("$__rate_interval", rate_interval)


def read_dashboard() -> dict[str, Any]:
    dashboard: dict[str, Any] = json.loads(DASHBOARD.read_text())
    return dashboard


def panels() -> list[dict[str, Any]]:
    """Return all panels except row headers."""
    return [panel for panel in read_dashboard()["panels"] if panel["type"] != "row"]


def expressions() -> list[Target]:
    """Return the expressions of all panels."""
    return [
        Target(panel["title"], target["refId"], target["expr"]) for panel in panels() for target in panel["targets"]
    ]
