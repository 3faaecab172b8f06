"""Tests that `docs/reference/logs.md` and the log definitions cover every event and field that Relay logs."""

import ast
import re
from collections.abc import Iterator
from dataclasses import fields
from functools import cache

import pytest

from relay.domain.delivery.attempt import AckTelemetry
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import HandBack, HandBackReason, MoveToDeadLetters, OutcomeReason, Received, Retry
from relay.domain.telemetry import events as t
from relay.observability.logs import formatting
from relay.observability.logs.listener import log_listener
from relay.settings import LogLevel
from scripts.docs.log_catalog import ATTEMPT_EVENTS, DIRECT_EVENTS, FIELDS, event_fields, events
from scripts.generate_docs import COMMAND, LOGS
from tests.docs.tree import SOURCE, modules
from tests.support.attempt_facts import DELIVERY, ENDPOINT, RECEIPT, attempt, ref

LOG_METHODS = {"debug", "info", "warning", "error", "exception", "critical"}


@cache
def syntax_trees():
    """Parse every module that logs."""
    texts = {module: module.read_text() for module in modules()}
    return {module: ast.parse(text) for module, text in texts.items() if re.search(r'[lL]ogger|"fields"', text)}


def logger_calls() -> Iterator[tuple[str, ast.Call]]:
    """Yield each logger call in the package, with its location."""
    for module, tree in syntax_trees().items():
        for node in ast.walk(tree):
            if (
                isinstance(node, ast.Call)
                and isinstance(node.func, ast.Attribute)
                and node.func.attr in LOG_METHODS
                and ast.unparse(node.func.value)
                in ("logger", 'logging.getLogger("relay")', "logging.getLogger('relay')")
            ):
                yield f"{module.relative_to(SOURCE)}:{node.lineno}", node


def field_names() -> Iterator[str]:
    """Yield the keys of each dict literal that is logged as `{"fields": ...}`, directly or through a variable."""
    for tree in syntax_trees().values():
        for function in ast.walk(tree):
            if not isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
                continue
            nodes = list(ast.walk(function))
            given = [node.values[0] for node in nodes if isinstance(node, ast.Dict) and _keys(node) == ["fields"]]
            names = {node.id for node in given if isinstance(node, ast.Name)}
            given += [n.value for n in nodes if isinstance(n, ast.Assign) and ast.unparse(n.targets[0]) in names]
            for literal in given:
                yield from _keys(literal)


def _keys(node: ast.expr) -> list[str]:
    return [str(k.value) for k in node.keys if isinstance(k, ast.Constant)] if isinstance(node, ast.Dict) else []


def is_about_an_endpoint(kind) -> bool:
    names = {column.name for column in fields(kind)}
    signs = {"endpoint", "endpoint_id", "consumer", "delivery_id", "delivery_ids"}
    return bool(names & signs) or "Endpoint" in kind.__name__ or "an endpoint" in kind.__doc__.lower()


def test_log_reference_is_up_to_date() -> None:
    assert LOGS.read() == LOGS.make(), f"docs/reference/logs.md is out of date: run `{COMMAND}`"


def test_logger_calls_use_defined_event_names() -> None:
    named = {where: call.args[0] for where, call in logger_calls()}
    assert len(named) > 20
    unknown = {
        where: ast.unparse(name)
        for where, name in named.items()
        if not (isinstance(name, ast.Constant) and name.value in DIRECT_EVENTS)
    }
    assert unknown == {}


def test_every_defined_event_is_logged_somewhere() -> None:
    source = "".join(module.read_text() for module in modules())
    assert [name for name in DIRECT_EVENTS if f'"{name}"' not in source] == []


def test_every_logged_field_is_documented() -> None:
    assert set(field_names()) - set(FIELDS) == set()


@pytest.mark.parametrize("kind", t.EVENT_TYPES, ids=lambda kind: kind.__name__)
def test_every_telemetry_event_field_is_documented(kind: type[t.TelemetryEvent]) -> None:
    logged_per_item = {t.AttemptsRecorded, t.DeliveriesAcked}
    assert kind in logged_per_item or event_fields(kind) <= set(FIELDS)


def test_attempt_logs_use_documented_names_and_fields(caplog: pytest.LogCaptureFixture) -> None:
    verdicts = [
        None,
        Received(),
        Retry(1.0, OutcomeReason.TIMED_OUT),
        MoveToDeadLetters(DeadReason.EXHAUSTED, OutcomeReason.TIMED_OUT),
        HandBack(HandBackReason.LOCAL),
    ]
    entries: list[formatting.LogEntry] = []
    with caplog.at_level(LogLevel.DEBUG.upper(), logger="relay"):
        listener = log_listener(write_entries=entries.extend)
        listener(t.attempts_recorded([attempt(verdict=verdict) for verdict in verdicts], 0.0))
        listener(
            t.DeliveriesAcked((AckTelemetry(DELIVERY, RECEIPT, "acct_default", "billing", 1.0, ref("billing").id),))
        )
    assert {line.name for line in entries} == set(ATTEMPT_EVENTS)
    assert {name for line in entries for name in line.fields} <= set(FIELDS)
    identities = {(line.fields["tenant"], line.fields["endpoint_id"]) for line in entries}
    assert identities == {("acct_default", f"ep_{ENDPOINT.hex}")}


@pytest.mark.parametrize("kind", [*filter(is_about_an_endpoint, t.EVENT_TYPES)], ids=lambda kind: kind.__name__)
def test_event_about_an_endpoint_logs_its_tenant_and_id(kind, caplog) -> None:
    columns = [column.name for column in fields(kind)]
    known = {"endpoint": ref("hook"), "tenant": "acct_default", "endpoint_id": f"ep_{ENDPOINT.hex}"}
    with caplog.at_level(LogLevel.DEBUG.upper(), logger="relay"):
        log_listener()(kind(**{name: known.get(name) for name in columns}))
    (record,) = caplog.records
    assert (record.fields["tenant"], record.fields["endpoint_id"]) == (known["tenant"], known["endpoint_id"])


def test_direct_log_about_an_endpoint_has_its_tenant_and_id() -> None:
    checked = set()
    for where, call in logger_calls():
        name, text = call.args[0].value, ast.unparse(call)
        if re.search(r"\b(An|removed) endpoint\b|\bhandler\b", DIRECT_EVENTS[name][1]) or "endpoint" in text:
            checked.add(name)
            assert "log_fields()" in text or ("'tenant'" in text and "'endpoint_id'" in text), where
    assert {"timeouts_cut", "handlers_blocked", "burial_left_to_dispatcher"} <= checked


def test_page_mentions_only_existing_names() -> None:
    page = LOGS.page.read_text()
    mentioned = set(re.findall(r"`([a-z]+(?:_[a-z]+)+)`", page))
    assert mentioned - set(events()) - set(FIELDS) - {"relay_log_lines_dropped_total"} == set()
