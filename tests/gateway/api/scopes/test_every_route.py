"""Try the `support` and `portal` scopes on every route and page. `routes.txt` says which of them each may use."""

import re
from html import unescape

import pytest
from starlette.routing import compile_path

from tests.gateway.api.scopes.routes import ALLOWED, PROTECTED, outcome, valid_fields
from tests.support.delivery_counts import count_changes


async def test_every_route_is_classified(site):
    assert site.routes() == set(ALLOWED), "Decide who may use the route, and list it in routes.txt."


@pytest.mark.parametrize("who", ["support", "user:support", "portal", "viewer"])
async def test_token_reaches_only_its_routes_and_no_secret(site, who):
    unusual = {"GET /console/{rest}": 404, "GET /portal/{organization}/{rest}": 404}
    if who == "support":
        unusual["POST /api/v1/auth/logout"] = 501
    await count_changes(site.harness.database)
    before, wrong = await site.configuration(), {}
    scope = who.removeprefix("user:")
    routes = [route for route in PROTECTED if who == scope or " /console" in route]
    # Read before anything is resent, and sign out last.
    for route in sorted(routes, key=lambda each: (each.endswith("out"), not each.startswith("GET"))):
        reply = await site.send(who, route, **valid_fields(site, route))
        if outcome(reply) != (unusual.get(route, "served") if scope in ALLOWED[route] else "refused"):
            wrong[route] = reply.status
        assert not any(secret in str(reply) for secret in site.secrets), route
    assert wrong == {}
    changed = {table for table, rows in (await site.configuration()).items() if rows != before[table]}
    assert changed == ({"tenants"} if who == "portal" else set())


async def controls(site, who):
    """Return the routes that the links and forms lead to, on the pages that support can open."""
    patterns = {route: compile_path(route.split()[1])[0] for route in ALLOWED if " /console" in route}
    found = set()
    for page in (each for each in patterns if each.startswith("GET") and "support" in ALLOWED[each]):
        for tenant in ("ada", site.organization.id):
            markup = (await site.send(who, page, tenant=tenant)).body.decode()
            markup = re.sub(r"<form(?:(?!<button).)*?</form>", "", markup, flags=re.DOTALL)
            for tag, path in re.findall(r'(<(?:a|form)\b[^>]*(?:href|action)="([^"?#]*)[^>]*>)', markup):
                method = "POST" if 'method="post"' in tag else "GET"
                matches = [
                    each for each in patterns if each.startswith(method) and patterns[each].match(unescape(path))
                ]
                found.update(sorted(matches, key=lambda each: each.count("{"))[:1])
    return found


@pytest.mark.parametrize("state", ["resume", "disable"])
async def test_console_shows_support_exactly_the_controls_that_work(site, state):
    await site.admin(f"POST /v1/endpoints/{{id}}/{state}")
    everything = await controls(site, "admin")
    working = {route for route in everything if ALLOWED[route] & {"support", "public"}}
    assert {"POST /console/recoveries", "POST /console/receipts/{id}/redrive"} < working < everything
    assert await controls(site, "support") == working
