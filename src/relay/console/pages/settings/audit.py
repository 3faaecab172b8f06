"""The audit log page."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, Asked, Ways, wrong_fields
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Visit, visited
from relay.domain.auth.audit import AuditAction
from relay.domain.auth.credentials import Scope
from relay.services.audit import AuditQuery, AuditShown, list_audit
from relay.web.auth.caller import require
from relay.web.problems import Refused

AUDIT = f"{PATH}/audit"
FIELDS = ("actor", "action", "subject", "since", "until")
MOMENTS = ("since", "until")

PAGE = 50

_ACTIONS = [("", "any action"), *((each.value, each.value) for each in AuditAction)]


@dataclass(frozen=True, slots=True)
class Entry:
    """A formatted audit entry. `actor` includes its tenant if that differs. `facts` lists the changes and details."""

    at: str
    actor: str
    action: str
    subject: str
    name: str
    facts: tuple[str, ...]


def entry_of(shown: AuditShown) -> Entry:
    elsewhere = shown.actor_tenant != shown.tenant
    return Entry(
        at=shown.at,
        actor=f"{shown.actor} of {shown.actor_tenant}" if elsewhere else shown.actor,
        action=shown.action,
        subject=shown.subject or "",
        name=shown.name or "",
        facts=tuple(_facts(shown)),
    )


def _facts(shown: AuditShown) -> Iterator[str]:
    for each in shown.changes:
        if each.hidden:
            yield f"{each.field}: changed (values not recorded)"
        else:
            yield f"{each.field}: {_value(each.old)} → {_value(each.new)}"
    for name, value in shown.details.items():
        yield f"{name}: {_value(value)}"


def _value(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


async def show_audit(visit: Visit) -> Response:
    require(visit.caller, Scope.ADMIN)
    listing = Asked.read(AUDIT, visit.request.query_params, FIELDS, moments=MOMENTS)
    errors: dict[str, str] = {}
    entries, links = [], Ways()
    try:
        answer = await list_audit(visit.client, listing.params(AuditQuery, limit=PAGE))
    except Refused as refused:
        errors = wrong_fields(refused, FIELDS)
    else:
        entries, links = [entry_of(each) for each in answer.data], listing.links(answer.next_cursor)
    return visit.page(
        "settings/audit.html",
        status=400 if errors else 200,
        title="Audit log",
        pages=PAGES,
        listing=listing,
        actions=_ACTIONS,
        errors=errors,
        entries=entries,
        links=links,
    )


routes = [Route(AUDIT, visited(show_audit, *FIELDS, FROM), methods=["GET"])]
