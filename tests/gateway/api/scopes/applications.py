"""All of a gateway's applications in one process, with a customer that has one of each resource."""

import json
import re
from datetime import UTC, datetime, timedelta
from urllib.parse import urlencode

from relay.domain.auth.secret import Secret
from relay.domain.auth.sso import UserSession, parse_role
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.egress.masking import mask_url
from relay.extras.console import IdentityProvider, OidcOptions
from relay.extras.console.app import ROUTES as CONSOLE_ROUTES
from relay.extras.portal.app import ROUTES as PORTAL_ROUTES
from relay.extras.portal.app import create_portal
from relay.extras.svix import api as svix
from relay.extras.svix.api.app import SvixApi
from relay.extras.svix.api.resources import ROUTES as SVIX_ROUTES
from relay.gateway.api.lazy_route import built_routes
from relay.store.auth.sessions import Sessions
from relay.web.middleware import route_by_prefix
from tests.extras.console.harness import FORM, Browser, ConsoleHarness
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES
from tests.support.asgi import call
from tests.support.credentials import bearer

SESSIONS = "/v1/tenants/ada/portal-sessions"

_ISSUER = "http://127.0.0.1/unused"
CREDENTIAL = "Zq7xK2mVb9Lr4TtW8pYc3NdH"
_ENDPOINT = {
    "url": f"https://example.com/hook/{CREDENTIAL}?token={CREDENTIAL}",
    "headers": {"X-Api-Key": CREDENTIAL},
    "oauth2": {"token_url": f"https://example.com/?key={CREDENTIAL}", "client_id": "a", "client_secret": CREDENTIAL},
}
_CONFIGURATION = ("tenants", "endpoints", "keys", "sources", "secrets", "schemas", "event_types", "erasures")
_IN_ORGANIZATION = re.compile(r"/(tenants|customers|event-types|schemas|stakes)")


class Site:
    """`tokens` has the organization's `admin`, `support` and `portal` keys, and a read-only session as `viewer`."""

    def __init__(self, organization):
        self.organization, self.harness = organization, organization.harness
        deps = self.harness.api.state.deps
        self._roles = {scope: parse_role(f"groups={scope}:{organization.id}:{scope}") for scope in ("admin", "support")}
        options = OidcOptions(
            issuer=_ISSUER, client_id="relay", client_secret=Secret("unused"), scopes=(), roles=(*self._roles.values(),)
        )
        console = ConsoleHarness.wrapping(self.harness, identity_provider=IdentityProvider(options, deps.runtime))
        pages = route_by_prefix("/portal", create_portal(deps), console.app)
        self.app = route_by_prefix(svix.PREFIX, SvixApi(deps, max_body_bytes=MAX_BODY_BYTES), pages)
        self.tokens = {"admin": organization.secret}
        self.secrets = [CREDENTIAL, organization.secret]
        self.since = (datetime.now(UTC) - timedelta(hours=1)).isoformat()
        self.ids = {}
        self._browsers = {}

    @classmethod
    async def create(cls, organization):
        site = cls(organization)
        for scope in ("support", "portal"):
            site.tokens[scope] = (await site.admin("POST /v1/keys", name=scope, scopes=[scope]))["secret"]
        site.tokens["viewer"] = (await site.send("support", f"POST {SESSIONS}", read_only=True)).json()["token"]
        await site._populate()
        return site

    def routes(self):
        """Return the method and path template of every route that the applications serve."""
        routed = (*built_routes(self.harness.api.routes), *CONSOLE_ROUTES, *PORTAL_ROUTES)
        return {
            *(f"{method} {route.path_format}" for route in routed for method in route.methods - {"HEAD"}),
            *(f"{route.method} {svix.PREFIX}{route.path}" for route in SVIX_ROUTES),
            *(f"POST {path}" for path in self.harness.ingest),
        }

    async def send(self, who, route, /, **fields):
        """Call a route on the customer's resources, with `fields` as the query, form or JSON body."""
        method, template = route.split()
        path = self.fill(template)
        tenant = self.organization.id if _IN_ORGANIZATION.search(path) else "ada"
        if who == "customer":  # Its own key cannot use its uid.
            tenant = self.organization.customers["ada"]
        if path.startswith("/console"):
            browser = await self.browser(who, tenant)
            if method == "GET":
                return (await browser.get(f"{path}?{urlencode({'tenant': tenant, **fields})}")).reply
            return (await browser.post(f"{path}?tenant={tenant}", fields)).reply
        headers = [bearer(self.tokens[who])]
        if path.startswith("/v1") and tenant == "ada" and path not in ("/v1/keys", "/v1/config", "/v1/config/apply"):
            headers.append(("Relay-Tenant", tenant))
        if method == "GET":
            return await call(self.app, method, f"{path}?{urlencode(fields)}", headers=headers, stays_connected=True)
        kind, body = (FORM, urlencode(fields)) if path.startswith("/portal") else (JSON, json.dumps(fields))
        if path == "/v1/events/batch":
            body = f"[{body}]"
        return await call(self.app, method, path, headers=[*headers, kind], body=body.encode())

    async def admin(self, route, /, **fields):
        reply = await self.send("admin", route, **fields)
        assert reply.status < 300, reply
        return reply.json()

    async def browser(self, who, tenant):
        """Return a browser that tried to sign in, and has the tenant's CSRF token. `user:SCOPE` uses single sign-on."""
        if (who, tenant) not in self._browsers:
            browser = Browser(self.app)
            if who.startswith("user:"):
                scope = who.removeprefix("user:")
                browser.cookie = f"{scope}-{tenant}"
                user = UserSession(_ISSUER, scope, f"{scope}@example.com", self._roles[scope])
                await Sessions(self.harness.database).open(browser.cookie, user, seconds=600)
            else:
                await browser.sign_in(self.tokens[who])
            await browser.get(f"/console/settings/schemas?tenant={tenant}")
            self._browsers[who, tenant] = browser.cookie, browser.csrf
        cookie, csrf = self._browsers[who, tenant]
        return Browser(self.app, cookie=cookie, csrf=csrf)

    async def configuration(self):
        """Return every stored setting and credential."""
        return {table: sorted(map(str, await self.harness.sql(f"table {table}"))) for table in _CONFIGURATION}

    def fill(self, template):
        """Replace each parameter with the id that belongs to the preceding path segment, if there is one."""
        template = template.replace("{version}", "v1")
        return re.sub(r"([\w-]+)/\{\w+\}", lambda found: f"{found[1]}/{self.ids.get(found[1], 'x')}", template).replace(
            "settings/schemas/invoice.paid", "settings/schemas/invoice.paid/v1"
        )

    async def _populate(self):
        ids, harness = self.ids, self.harness
        ids |= dict.fromkeys(("tenants", "customers", "app", "app-portal-access", "dashboard-access"), "ada")
        ids |= dict.fromkeys(("event-types", "event-type", "schemas"), "invoice.paid")
        ids |= {"portal": self.organization.id, "endpoint": "shop", "new": "stripe"}
        await self.admin("PUT /v1/event-types/{type}", example={"total": 1})
        await self.admin("PUT /v1/schemas/{type}/{version}", type="object")
        await self.admin("POST /api/v1/operational-webhook/endpoint", uid="shop", url=_ENDPOINT["url"], disabled=True)
        await self.admin("POST /api/v1/app/{app}/endpoint", uid="shop", url=_ENDPOINT["url"])
        ids["endpoints"] = (await self.admin("GET /v1/endpoints"))["data"][0]["id"]
        await self.admin("PATCH /v1/endpoints/{id}", **_ENDPOINT)
        source = await self.admin("POST /v1/sources", name="till", auth=["hmac"])
        self.secrets += [source["secret"], (await self.admin("GET /v1/endpoints/{id}/secret"))["secret"]]
        vendor = await self.admin("POST /v1/sources", name="plain", provider="token")
        ids["sources"] = vendor["id"]
        ids["keys"] = (await self.admin("POST /v1/keys", name="shop", scopes=["read"], tenant="ada"))["id"]
        self.secrets.append(vendor["ingest_url"].rpartition("/")[2])
        ids["receipts"] = ids["events"] = (await self.admin("POST /v1/events", type="invoice.paid"))["receipt_id"]
        failure = {
            "status_code": 400,
            "dead_reason": DeadReason.PERMANENT_FAILURE,
            "reason": "http_400",
            "display_url": mask_url(_ENDPOINT["url"]),
        }
        ids["deliveries"] = (
            await harness.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **failure)
        ).id
        ids["replays"] = (await self.admin("POST /v1/endpoints/{id}/replays", since=self.since, mode="all"))["id"]
        ids["recoveries"] = (await self.admin("POST /v1/recoveries", since=self.since, endpoint=ids["endpoints"]))["id"]
        ids["erasures"] = (await self.admin("POST /v1/erasures", subject="nobody"))["id"]
        ids["msg"] = (await self.admin("GET /api/v1/app/{app}/msg"))["data"][0]["id"]
        ids["attempt"] = (await self.admin("GET /api/v1/app/{app}/attempt/msg/{msg}"))["data"][0]["id"]
        ids["background-task"] = (await self.admin("GET /api/v1/background-task"))["data"][0]["id"]
        await self.start_job("redrive")

    async def start_job(self, action):
        started = await self.send("admin", f"POST /console/dead-letters/{action}", as_of=self.since, sure="on")
        self.ids["jobs"] = re.search(r"/jobs/(\w+)", started.headers["location"])[1]
