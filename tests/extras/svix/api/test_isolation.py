"""Try every route with tokens that must not reach an application's data. A new route is covered automatically."""

from tests.extras.svix.api.harness import error_of
from tests.extras.svix.api.owners import EVENT_TYPE, PRIVATE, READS, hook_url, owner

__all__ = ["hook_url", "owner"]


def is_for_portal(route):
    """Return whether an application's own portal token may use a route."""
    if route.path.startswith(("/app/{app}/endpoint", "/app/{app}/msg/{msg}/endpoint")):
        return not route.path.endswith(("/send-example", "/secret/compare"))
    return route.method == "GET" and route.path.startswith(("/app/", "/event-type", "/background-task/"))


def assert_reaches_nothing(owner, client, own_app, routes):
    """Call the routes in the owner's application, and then with the owner's other ids in the client's own."""
    for route in sorted(routes, key=lambda route: route.method == "DELETE"):
        attempts = [{}, {"app": own_app}] if "{app}" in route.path and route.path.count("{") > 1 else [{}]
        for other_ids in attempts:
            response = owner.call(client, route, **other_ids)
            assert not owner.leaks(response), route
            if route.method == "PUT" and response.status_code == 201:
                # An upsert has created a resource of the client's own. Remove it, so that later routes cannot find it.
                created = response.json().get("id", EVENT_TYPE)
                client.delete(f"{str(response.url).rpartition('/')[0]}/{created}?expunge=true").raise_for_status()
            elif "{" in route.path:
                assert error_of(response) == (404, "not_found"), route


def assert_rejected(owner, client, routes, status):
    for route in routes:
        assert error_of(owner.call(client, route))[0] == status, route


def test_owner_can_use_every_route(owner):
    """The other tests make the same calls, so their rejections are due to the token."""
    for route in sorted(PRIVATE, key=lambda route: (route.method == "DELETE", -len(route.path))):
        # One route revokes portal tokens, so each call needs a new one.
        token = owner.organization.portal_token(owner.ids["app"]) if is_for_portal(route) else owner.organization.key
        response = owner.call(owner.organization.server.client(token), route)
        assert response.is_success, (route, response.text)


def test_other_tokens_reach_nothing(owner, server):
    organization, stranger = owner.organization, server.create_organization()
    sibling = organization.api.post("/app", json={"name": "Bob"}).json()["id"]
    strangers_app = stranger.api.post("/app", json={"name": "Ada", "uid": "ada"}).json()["id"]
    before = owner.state()

    assert_reaches_nothing(owner, stranger.api, strangers_app, PRIVATE)
    operator = server.client(server.create_key(stranger.id, "operator"))
    assert_reaches_nothing(owner, operator, strangers_app, READS)

    portal_routes = [route for route in PRIVATE if is_for_portal(route)]
    assert_reaches_nothing(owner, server.client(stranger.portal_token(strangers_app)), strangers_app, portal_routes)
    portal = server.client(organization.portal_token(sibling))
    # Applications share their organization's event types.
    assert_reaches_nothing(owner, portal, sibling, [route for route in portal_routes if "{name}" not in route.path])
    own_portal = server.client(organization.portal_token(owner.ids["app"]))
    for client in (portal, own_portal):
        assert_rejected(owner, client, [route for route in PRIVATE if not is_for_portal(route)], 403)

    assert owner.state() == before


def test_scopes_and_kinds_of_keys(owner, server):
    organization, operator = owner.organization, server.client(server.operator_key, "/v1")
    before = owner.state()

    privileged = [
        route
        for route in PRIVATE
        if route.method != "GET" or route.path.endswith("/secret") or route.path.startswith("/import")
    ]
    reader = server.client(server.create_key(organization.id, "read"))
    assert_rejected(owner, reader, privileged, 403)
    assert all(owner.call(reader, route).is_success for route in PRIVATE if route not in privileged)
    assert_rejected(owner, server.client(organization.portal_token(owner.ids["app"], readOnly=True)), privileged, 403)
    producer = server.client(server.create_key(organization.id, "ingest"))
    assert_rejected(owner, producer, [route for route in PRIVATE if not route.ingests], 403)

    standard = operator.post("/tenants", json={"name": "Standard"}).json()["id"]
    customer = organization.native.get("/tenants/ada").json()["id"]
    for key in (server.create_key(standard, "admin"), server.create_key(customer, "admin"), server.operator_key):
        assert_rejected(owner, server.client(key), PRIVATE, 403)
    for token in (None, "rlk_unknown", "rlp_unknown"):
        assert_rejected(owner, server.client(token), PRIVATE, 401)

    assert owner.state() == before


async def test_revoked_key_cannot_create_an_application_with_a_message(organization, app):
    message = {"eventType": "a", "payload": {}, "application": {"name": "Bob", "uid": "bob"}}
    organization.api.post("/app/ada/msg", json=message).raise_for_status()
    # Revoke the key as another gateway would, so that this one still has it cached.
    fetch = organization.server.installation.fetch
    await fetch("update keys set revoked_at = now() where tenant = $1", organization.id)
    await fetch("update versions set credentials = credentials + 1")
    assert error_of(organization.api.post("/app/bob/msg", json=message)) == (401, "authentication_failed")
    assert not await fetch("select from tenants where parent = $1 and uid = 'bob'", organization.id)
