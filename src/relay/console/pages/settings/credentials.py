"""Keys and sources: who may send and call.

Owns their pages. What a credential may be is the API's to say. Invariants: a secret is shown in the answer to what made
it, and on no other page; and nothing is ended before it was said what that ends.
"""

from __future__ import annotations

from typing import Any
from urllib.parse import quote

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused, Json
from relay.console.forms import faults_of
from relay.console.lists import FROM, Asked
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Form, Visit, visited
from relay.domain.auth.credentials import KEY_ACTOR, Proof, Scope

KEYS, SOURCES = f"{PATH}/keys", f"{PATH}/sources"

PAGE = 50

_SCOPES = (
    (Scope.INGEST, "send events and acks"),
    (Scope.READ, "look at everything of the tenant, but the audit"),
    (Scope.ADMIN, "change everything of the tenant; has the two above in it"),
    (Scope.OPERATOR, "that in every tenant, and tenants themselves"),
)
_PROOFS = (
    (Proof.BEARER, "its secret, sent with each request"),
    (Proof.HMAC, "a signature over timestamp and body"),
    (Proof.MTLS, "a client certificate"),
)


async def show_keys(visit: Visit) -> Response:
    """The keys, and the form for another one."""
    return await _keys(visit)


async def _keys(visit: Visit, wrong: dict[str, str] | None = None) -> Response:
    asked = Asked.read(KEYS, visit.request.query_params, ())
    answer = await visit.api.get("/v1/keys", {**asked.query, "limit": str(PAGE)})
    own = visit.caller.actor.removeprefix(KEY_ACTOR) if visit.caller.home is None else None
    return visit.page(
        "settings/keys.html",
        status=422 if wrong else 200,
        title="Keys",
        pages=PAGES,
        keys=answer["data"],
        own=own,
        ways=asked.ways(answer["next_cursor"]),
        scopes=[each for each in _SCOPES if each[0] is not Scope.OPERATOR or visit.is_operator],
        form=visit.form,
        wrong=wrong or {},
    )


async def create_key(visit: Visit) -> Response:
    """Make a key, and show its secret this once."""
    await visit.take_once()
    body = _filled(visit.form, "name", "source") | {"scopes": visit.form.many("scopes")}
    try:
        made = await visit.api.post("/v1/keys", body)
    except ApiRefused as refused:
        return await _keys(visit, faults_of(refused, ("name", "scopes", "source")))
    return _secret(visit, f"The key {made['name']}", KEYS, made["secret"], ends_anonymity=visit.visitor.is_anonymous)


async def revoke_key(visit: Visit) -> Response:
    """End a key."""
    await visit.api.delete(f"/v1/keys/{_id(visit)}")
    return visit.say(KEYS, "key_revoked")


async def show_sources(visit: Visit) -> Response:
    """The sources, and the form for another one."""
    return await _sources(visit)


async def _sources(visit: Visit, wrong: dict[str, str] | None = None, about: str = "") -> Response:
    """`about` is the source that `wrong` is about; without one it is about the new one."""
    asked = Asked.read(SOURCES, visit.request.query_params, ())
    answer = await visit.api.get("/v1/sources", {**asked.query, "limit": str(PAGE)})
    return visit.page(
        "settings/sources.html",
        status=422 if wrong else 200,
        title="Sources",
        pages=PAGES,
        sources=answer["data"],
        ways=asked.ways(answer["next_cursor"]),
        proofs=_PROOFS,
        form=visit.form,
        wrong=wrong or {},
        about=about,
    )


async def create_source(visit: Visit) -> Response:
    """Make a source, and show its secret this once, where it has one."""
    body = _filled(visit.form, "name", "certificate_subject") | {"auth": visit.form.many("auth")}
    try:
        made = await visit.api.post("/v1/sources", body)
    except ApiRefused as refused:
        return await _sources(visit, faults_of(refused, ("name", "auth", "certificate_subject")))
    if made["secret"] is None:
        return visit.say(SOURCES, "source_made")
    return _secret(visit, f"The source {made['name']}", SOURCES, made["secret"])


async def change_source(visit: Visit) -> Response:
    """Change what a source is proved by."""
    auth = visit.form.many("auth")
    subject = visit.form.text("certificate_subject") or None
    body: dict[str, Any] = {"auth": auth}
    if subject is not None or Proof.MTLS not in auth:
        body["certificate_subject"] = subject
    source = _id(visit)
    try:
        changed = await visit.api.patch(f"/v1/sources/{source}", body)
    except ApiRefused as refused:
        return await _sources(
            visit, faults_of(refused, ("auth", "certificate_subject")), visit.request.path_params["id"]
        )
    if changed["secret"] is None:
        return visit.say(SOURCES, "source_changed")
    return _secret(visit, f"The source {changed['name']}", SOURCES, changed["secret"])


async def rotate_source(visit: Visit) -> Response:
    """Give a source a new secret, and show it this once."""
    await visit.take_once()
    rotated = await visit.api.post(f"/v1/sources/{_id(visit)}/rotate")
    until = rotated["previous_secret_expires_at"]
    return _secret(visit, "The source's new secret", SOURCES, rotated["secret"], until=until)


async def remove_source(visit: Visit) -> Response:
    """End a source, with the keys that prove it."""
    await visit.api.delete(f"/v1/sources/{_id(visit)}")
    return visit.say(SOURCES, "source_removed")


def _secret(
    visit: Visit, what: str, back: str, secret: str, *, until: str | None = None, ends_anonymity: bool = False
) -> Response:
    # whoever made the first key is nobody any more, until he signs in with it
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


def _filled(form: Form, *names: str) -> Json:
    """The fields that are filled in: an empty one is one that was left out."""
    return {name: form.text(name) for name in names if form.text(name)}


def _id(visit: Visit) -> str:
    return quote(visit.request.path_params["id"], safe="")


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
