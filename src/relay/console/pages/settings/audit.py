"""The audit: who changed what, and who sent again or gave up what.

Owns the page. Invariant: it shows entries and changes none; what the audit keeps hidden is said to be hidden.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Visit, visited
from relay.domain.auth.audit import AuditAction
from relay.domain.auth.credentials import Scope
from relay.web.auth.caller import require

AUDIT = f"{PATH}/audit"
FIELDS = ("actor", "action", "subject", "since", "until")
MOMENTS = ("since", "until")

PAGE = 50

_ACTIONS = [("", "any action"), *((each.value, each.value) for each in AuditAction)]


@dataclass(frozen=True, slots=True)
class Entry:
    """An entry in words: `actor` with its tenant where that is another one, `facts` are what changed and what else was
    said."""

    at: str
    actor: str
    action: str
    subject: str
    name: str
    facts: tuple[str, ...]


def entry_of(shown: Json) -> Entry:
    """An entry of the API."""
    elsewhere = shown["actor_tenant"] != shown["tenant"]
    return Entry(
        at=shown["at"],
        actor=f"{shown['actor']} of {shown['actor_tenant']}" if elsewhere else shown["actor"],
        action=shown["action"],
        subject=shown["subject"] or "",
        name=shown["name"] or "",
        facts=tuple(_facts(shown)),
    )


def _facts(shown: Json) -> Iterator[str]:
    for each in shown["changes"]:
        if each["hidden"]:
            yield f"{each['field']}: changed, its values are not kept"
        else:
            yield f"{each['field']}: {_value(each['old'])} → {_value(each['new'])}"
    for name, value in shown["details"].items():
        yield f"{name}: {_value(value)}"


def _value(value: Json) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


async def show_audit(visit: Visit) -> Response:
    """The page."""
    require(visit.caller, Scope.ADMIN)
    asked = Asked.read(AUDIT, visit.request.query_params, FIELDS, moments=MOMENTS)
    wrong: dict[str, str] = {}
    entries, ways = [], Ways()
    try:
        answer = await visit.api.get("/v1/audit", {**asked.query, "limit": str(PAGE)})
    except ApiRefused as refused:
        wrong = wrong_fields(refused, FIELDS)
    else:
        entries, ways = [entry_of(each) for each in answer["data"]], asked.ways(answer["next_cursor"])
    return visit.page(
        "settings/audit.html",
        status=400 if wrong else 200,
        title="Audit",
        pages=PAGES,
        asked=asked,
        actions=_ACTIONS,
        wrong=wrong,
        entries=entries,
        ways=ways,
    )


routes = [Route(AUDIT, visited(show_audit, *FIELDS, FROM), methods=["GET"])]
