"""The pages for API keys and sources.

A secret appears only in the response that created it. Every destructive action asks for confirmation.
"""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, Asked, form_errors
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Visit, visited
from relay.domain import ids
from relay.domain.auth.credentials import KEY_ACTOR, Proof, Scope
from relay.services.credentials import keys, sources
from relay.services.credentials.models import KeyNew, SourceChange, SourceNew
from relay.services.fields import PageQuery
from relay.services.parsing import parse_body
from relay.web.problems import Refused

KEYS, SOURCES = f"{PATH}/keys", f"{PATH}/sources"

PAGE = 50

_SCOPES = (
    (Scope.INGEST, "Send events and acknowledgments"),
    (Scope.READ, "View everything in the tenant except the audit log"),
    (Scope.ADMIN, "Change everything in the tenant (includes ingest and read)"),
    (Scope.OPERATOR, "Administer every tenant, and create and remove tenants"),
)
_PROOFS = (
    (Proof.BEARER, "A secret sent with each request"),
    (Proof.HMAC, "A signature over the timestamp and body"),
    (Proof.MTLS, "A client certificate"),
)


async def show_keys(visit: Visit) -> Response:
    return await _keys(visit)


async def _keys(visit: Visit, errors: dict[str, str] | None = None) -> Response:
    listing = Asked.read(KEYS, visit.request.query_params, ())
    answer = await keys.list_keys(visit.client, listing.params(PageQuery, limit=PAGE))
    own = visit.caller.actor.removeprefix(KEY_ACTOR) if visit.caller.home is None else None
    return visit.page(
        "settings/keys.html",
        status=422 if errors else 200,
        title="Keys",
        pages=PAGES,
        keys=answer.data,
        own=own,
        links=listing.links(answer.next_cursor),
        scopes=[each for each in _SCOPES if each[0] is not Scope.OPERATOR or visit.is_operator],
        form=visit.form,
        errors=errors or {},
    )


async def create_key(visit: Visit) -> Response:
    await visit.take_once()
    body = visit.form.filled("name", "source") | {"scopes": visit.form.many("scopes")}
    try:
        made = await keys.create_key(visit.client, parse_body(KeyNew, body))
    except Refused as refused:
        return await _keys(visit, form_errors(refused, ("name", "scopes", "source")))
    return _secret(visit, f"Key {made.name} created", KEYS, made.secret, ends_anonymity=visit.visitor.is_anonymous)


async def revoke_key(visit: Visit) -> Response:
    await keys.revoke_key(visit.client, visit.path_id(ids.KEY))
    return visit.say(KEYS, "key_revoked")


async def show_sources(visit: Visit) -> Response:
    return await _sources(visit)


async def _sources(visit: Visit, errors: dict[str, str] | None = None, editing_id: str = "") -> Response:
    """Render the page. The errors belong to the source `editing_id`, or to the creation form if that is empty."""
    listing = Asked.read(SOURCES, visit.request.query_params, ())
    answer = await sources.list_sources(visit.client, listing.params(PageQuery, limit=PAGE))
    return visit.page(
        "settings/sources.html",
        status=422 if errors else 200,
        title="Sources",
        pages=PAGES,
        sources=answer.data,
        links=listing.links(answer.next_cursor),
        auth_methods=_PROOFS,
        form=visit.form,
        errors=errors or {},
        editing_id=editing_id,
    )


async def create_source(visit: Visit) -> Response:
    body = visit.form.filled("name", "certificate_subject") | {"auth": visit.form.many("auth")}
    try:
        made = await sources.create_source(visit.client, parse_body(SourceNew, body))
    except Refused as refused:
        return await _sources(visit, form_errors(refused, ("name", "auth", "certificate_subject")))
    if made.secret is None:
        return visit.say(SOURCES, "source_made")
    return _secret(visit, f"Source {made.name} created", SOURCES, made.secret)


async def change_source(visit: Visit) -> Response:
    auth = visit.form.many("auth")
    subject = visit.form.text("certificate_subject") or None
    body: dict[str, object] = {"auth": auth}
    if subject is not None or Proof.MTLS not in auth:
        body["certificate_subject"] = subject
    source_id = visit.path_id(ids.SOURCE)
    try:
        changed = await sources.change_source(visit.client, source_id, parse_body(SourceChange, body))
    except Refused as refused:
        return await _sources(
            visit, form_errors(refused, ("auth", "certificate_subject")), visit.request.path_params["id"]
        )
    if changed.secret is None:
        return visit.say(SOURCES, "source_changed")
    return _secret(visit, f"Source {changed.name} updated", SOURCES, changed.secret)


async def rotate_source(visit: Visit) -> Response:
    await visit.take_once()
    rotated = await sources.rotate_source(visit.client, visit.path_id(ids.SOURCE))
    until = rotated.previous_secret_expires_at
    return _secret(visit, "Source secret rotated", SOURCES, rotated.secret, until=until)


async def remove_source(visit: Visit) -> Response:
    await sources.remove_source(visit.client, visit.path_id(ids.SOURCE))
    return visit.say(SOURCES, "source_removed")


def _secret(
    visit: Visit, what: str, back: str, secret: str, *, until: str | None = None, ends_anonymity: bool = False
) -> Response:
    # Creating the first key ends anonymous access, so the user is signed out.
    actor = None if ends_anonymity else visit.caller.actor
    return visit.page(
        "settings/secret.html",
        title=what,
        actor=actor,
        back=back,
        secret=secret,
        until=until,
        ends_anonymity=ends_anonymity,
    )


routes = [
    Route(KEYS, visited(show_keys, FROM), methods=["GET"]),
    Route(KEYS, visited(create_key), methods=["POST"]),
    Route(f"{KEYS}/{{id}}/revoke", visited(revoke_key), methods=["POST"]),
    Route(SOURCES, visited(show_sources, FROM), methods=["GET"]),
    Route(SOURCES, visited(create_source), methods=["POST"]),
    Route(f"{SOURCES}/{{id}}/change", visited(change_source), methods=["POST"]),
    Route(f"{SOURCES}/{{id}}/rotate", visited(rotate_source), methods=["POST"]),
    Route(f"{SOURCES}/{{id}}/remove", visited(remove_source), methods=["POST"]),
]
