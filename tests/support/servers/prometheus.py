"""Run a real Prometheus on loopback with Relay's configuration and alert rules.

It uses `ops/prometheus` with different target addresses and a shorter scrape interval. A test that cannot wait for
minutes passes `RuleOverrides` to shorten the rules' durations and change their thresholds.
"""

import contextlib
import json
import os
import re
import subprocess
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from types import TracebackType
from typing import Any, NamedTuple, Self

import httpx
import msgspec

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, Service, WaitTimeout, eventually, free_port
from tests.support.servers.prometheus_programs import PrometheusPrograms

OPS = ROOT / "ops"
CONFIGURATION = OPS / "prometheus" / "prometheus.yml"
RULES = tuple(sorted((OPS / "prometheus" / "rules").glob("*.yml")))

GATEWAY, DISPATCHER = "gateway:8080", "dispatcher:9091"
"""The targets in the configuration, which a test maps to its own addresses."""

SCRAPE_MILLISECONDS = 500
STOP_SECONDS = 20.0
READY_SECONDS = 60.0

_UNITS = {"ms": 1, "s": 1_000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}
_WINDOW = re.compile(r"(\[|\boffset )(\d+)(ms|s|m|h|d)\b")
MIN_SCRAPES = 5
"""Minimum number of scrapes in a rule's window, whatever the speedup."""

MISSED_SCRAPES = {"RelayNoGateway": 10.0, "RelayNoDispatcher": 10.0, "RelayTargetDown": 15.0}
"""`hold_seconds` for the alerts that one timed-out scrape on a busy machine would trigger."""

_DURATION = re.compile(r"(\d+)(ms|s|m|h|d)")
_THRESHOLD = re.compile(r"(>=?|<=?)\s*[\d.]+\s*$")


def read_yaml(path: Path) -> Any:
    return msgspec.yaml.decode(path.read_bytes())


@cache
def load_rules(path: Path) -> list[dict[str, Any]]:
    """Return a file's recording and alerting rules in order. Do not modify the result, which is cached."""
    return [rule for group in read_yaml(path)["groups"] for rule in group["rules"]]


def alerts() -> dict[str, dict[str, Any]]:
    """Return all alerting rules by name."""
    return {rule["alert"]: rule for path in RULES for rule in load_rules(path) if "alert" in rule}


class Sample(NamedTuple):
    """One element of an instant vector."""

    labels: Mapping[str, str]
    value: float


class Alert(NamedTuple):
    """An alert that is pending or firing."""

    name: str
    state: str
    labels: Mapping[str, str]
    annotations: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class RuleOverrides:
    """Changes to the rules for a test.

    Durations are divided by `speedup`, but each window keeps at least `MIN_SCRAPES` scrapes. `thresholds` replaces the
    number at the end of an alert's expression. `hold_seconds` sets an alert's `for` duration regardless of the speedup.
    Alerts in `unchanged` are left as they are.
    """

    speedup: int = 1
    thresholds: Mapping[str, float] = field(default_factory=dict)
    hold_seconds: Mapping[str, float] = field(default_factory=dict)
    unchanged: frozenset[str] = frozenset()

    def rules(self, path: Path) -> dict[str, Any]:
        """Return the contents of a rule file with the overrides applied."""
        content: dict[str, Any] = read_yaml(path)
        for group in content["groups"]:
            for rule in group["rules"]:
                if rule.get("alert") not in self.unchanged:
                    self._change(rule)
        return content

    def _change(self, rule: dict[str, Any]) -> None:
        rule["expr"] = _WINDOW.sub(
            lambda found: found[1] + self._scaled(found[2], found[3], at_least=MIN_SCRAPES), rule["expr"]
        )
        if "for" in rule:
            length = _DURATION.fullmatch(rule["for"])
            assert length is not None, rule["for"]
            rule["for"] = self._scaled(length[1], length[2], at_least=1)
        if (held := self.hold_seconds.get(rule.get("alert", ""))) is not None:
            rule["for"] = f"{round(held * 1000)}ms"
        if (threshold := self.thresholds.get(rule.get("alert", ""))) is not None:
            rule["expr"], changed = _THRESHOLD.subn(rf"\g<1> {threshold}", rule["expr"].rstrip())
            assert changed == 1, f"{rule['alert']} does not end with a threshold"

    def _scaled(self, number: str, unit: str, at_least: int) -> str:
        milliseconds = int(number) * _UNITS[unit] // self.speedup
        return f"{max(milliseconds, at_least * SCRAPE_MILLISECONDS)}ms"


class Prometheus:
    """A Prometheus server. Use it as a context manager.

    `targets` maps the configured targets to real addresses. Other targets are not scraped.
    """

    def __init__(
        self,
        programs: PrometheusPrograms,
        directory: Path,
        targets: Mapping[str, str],
        overrides: RuleOverrides | None = None,
    ) -> None:
        self._programs = programs
        self._directory = directory
        self._targets = targets
        self._overrides = RuleOverrides() if overrides is None else overrides
        self._port = free_port()
        self._process: subprocess.Popen[bytes] | None = None
        self._client = httpx.Client(
            base_url=f"http://{LOOPBACK}:{self._port}", timeout=30.0, trust_env=False, verify=NO_CA_CONTEXT
        )

    def __enter__(self) -> Self:
        self._write_config()
        with (self._directory / "prometheus.log").open("wb") as log:
            self._process = subprocess.Popen(
                [
                    self._programs.prometheus,
                    f"--config.file={self._directory / 'prometheus.json'}",
                    f"--storage.tsdb.path={self._directory / 'series'}",
                    f"--web.listen-address={LOOPBACK}:{self._port}",
                    "--log.level=warn",
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self._directory,
                env={
                    "PATH": os.defpath,
                    "TMPDIR": str(self._directory),
                    "HOME": str(self._directory),
                    "GOMAXPROCS": "1",
                },
            )
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        assert self._process is not None
        self._client.close()
        self._process.terminate()
        try:
            self._process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait(STOP_SECONDS)

    def get(self, path: str, **parameters: str) -> Any:
        """Call the HTTP API and return its `data`. Raises `AssertionError` if it reports an error."""
        response = self._client.get(f"/api/v1/{path}", params=parameters)
        content = response.json()
        assert content["status"] == "success", f"{parameters}: {content.get('error')}"
        return content["data"]

    def query(self, expression: str, at: float | None = None) -> list[Sample]:
        """Evaluate an instant query, now or at a Unix time. A scalar becomes one sample without labels."""
        data = self.get("query", query=expression, **({} if at is None else {"time": str(at)}))
        if data["resultType"] == "scalar":
            return [Sample({}, float(data["result"][1]))]
        return [Sample(each["metric"], float(each["value"][1])) for each in data["result"]]

    def alerts(self, name: str | None = None, **labels: str) -> list[Alert]:
        """Return the pending and firing alerts, optionally filtered by name and labels."""
        active = [
            Alert(each["labels"]["alertname"], each["state"], each["labels"], each["annotations"])
            for each in self.get("alerts")["alerts"]
        ]
        return [alert for alert in active if name in (None, alert.name) and labels.items() <= alert.labels.items()]

    def firing(self, name: str, **labels: str) -> list[Alert]:
        """Return the firing alerts with this name and these labels."""
        return [alert for alert in self.alerts(name, **labels) if alert.state == "firing"]

    def rules(self) -> list[dict[str, Any]]:
        """Return each rule's status, including `name`, `type`, `health` and `lastError`."""
        return [rule for group in self.get("rules")["groups"] for rule in group["rules"]]

    async def until_ready(self) -> None:
        """Wait until every target has been scraped and every rule evaluated. Raises `WaitTimeout`."""

        async def is_ready() -> bool:
            assert self._process is not None
            assert self._process.poll() is None, f"Prometheus exited: {self.log()}"
            with contextlib.suppress(httpx.TransportError, ValueError):  # It is still starting.
                up = self.query("up")
                unknown = [rule for rule in self.rules() if rule["health"] == "unknown"]
                return len(up) == len(self._targets) and all(each.value for each in up) and not unknown
            return False

        await eventually(is_ready, READY_SECONDS, f"Prometheus scrapes {self._targets}")

    async def until(self, expression: str, timeout: float) -> list[Sample]:
        """Wait until an expression returns samples, and return them. Raises `WaitTimeout`."""

        async def result() -> list[Sample]:
            return self.query(expression)

        return await eventually(result, timeout, f"{expression} returns samples")

    async def stable_scrape_time(self, timeout):
        """Wait until several consecutive scrapes of every target have succeeded, and return that Unix time.

        On a busy machine a scrape may time out, and the target's series are then missing until the next one.
        """
        window = MIN_SCRAPES * SCRAPE_MILLISECONDS

        async def stable_time():
            at = time.time()
            # A scrape that is in progress is stored later, under the time at which it began.
            await self.until(f"min(timestamp(up)) > {at}", timeout)
            return at if self.query(f"min(min_over_time(up[{window}ms])) == 1", at) else None

        return await eventually(stable_time, timeout, "every target is scraped several times in a row")

    async def until_firing(self, name: str, timeout: float, **labels: str) -> list[Alert]:
        """Wait for matching alerts to fire and return them, or raise `WaitTimeout` listing the active alerts."""

        async def fires() -> list[Alert]:
            return self.firing(name, **labels)

        try:
            return await eventually(fires, timeout, f"{name} fires")
        except WaitTimeout as error:
            raise WaitTimeout(
                f"{error}; active alerts: {[(each.name, each.state) for each in self.alerts()]}"
            ) from error

    async def until_resolved(self, name: str, timeout: float, **labels: str) -> None:
        """Wait until no matching alert is pending or firing. Raises `WaitTimeout`."""

        async def is_resolved() -> bool:
            return not self.alerts(name, **labels)

        await eventually(is_resolved, timeout, f"{name} is resolved")

    def log(self) -> str:
        """Return the warnings and errors that Prometheus logged."""
        path = self._directory / "prometheus.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def _write_config(self) -> None:
        """Write the adapted configuration and rules as JSON, which is valid YAML."""
        configuration = read_yaml(CONFIGURATION)
        configuration["global"] = {
            "scrape_interval": f"{SCRAPE_MILLISECONDS}ms",
            "scrape_timeout": f"{SCRAPE_MILLISECONDS}ms",
            "evaluation_interval": f"{SCRAPE_MILLISECONDS}ms",
        }
        for job in configuration["scrape_configs"]:
            groups = [
                {**group, "targets": [self._targets[each] for each in group["targets"] if each in self._targets]}
                for group in job["static_configs"]
            ]
            job["static_configs"] = [group for group in groups if group["targets"]]
        configuration["rule_files"] = [path.with_suffix(".json").name for path in RULES]
        self._directory.mkdir(parents=True, exist_ok=True)
        (self._directory / "prometheus.json").write_text(json.dumps(configuration))
        for path in RULES:
            (self._directory / path.with_suffix(".json").name).write_text(json.dumps(self._overrides.rules(path)))


def scrape_targets(gateway: Service, dispatcher: Service) -> dict[str, str]:
    """Return the `targets` argument of `Prometheus` for these services."""
    return {GATEWAY: _address(gateway), DISPATCHER: _address(dispatcher)}


def _address(service: Service) -> str:
    return service.url.partition("://")[2]
