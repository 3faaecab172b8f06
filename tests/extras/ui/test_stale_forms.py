"""No form in the console or the portal undoes a change that its user did not see.

The forms are found in the two applications' routes. A new POST route fails here until it is in `EDITS` or `NOT_EDITS`.
"""

import re
from dataclasses import dataclass, field, replace

import pytest

from relay.extras.console.app import ROUTES as CONSOLE_ROUTES
from relay.extras.portal.app import ROUTES as PORTAL_ROUTES
from relay.extras.portal.app import create_portal
from tests.extras.console.harness import ConsoleHarness, Page
from tests.extras.portal.customer import Customer, new_session
from tests.gateway.api.conftest import harness, organization, resources, sandboxes
from tests.support.credentials import bearer

__all__ = ["harness", "organization", "resources", "sandboxes"]

CONSOLE, PORTAL = "/console/endpoints/{id}", "/portal/{organization}/endpoints/{id}"
SOURCE, TENANT = "/console/settings/sources/{id}", "/console/settings/tenants/{id}"
CATALOG = "/console/settings/event-types"
CODE = "function handler(webhook) { return webhook; }"

NEW_RESOURCES = {
    "endpoint": ("/v1/endpoints", {"url": "https://example.com/", "headers": {"X-Key": "first"}}),
    "paused": ("/v1/endpoints", {"url": "https://example.com/"}),
    "scripted": ("/v1/endpoints", {"url": "https://example.com/", "transformation": {"code": CODE}}),
    "vendor": ("/v1/sources", {"name": "hub", "provider": "github", "secret": "first"}),
    "unfinished": ("/v1/sources", {"name": "hub", "provider": "stripe"}),
    "application": ("/v1/sources", {"name": "shop", "auth": ["bearer"]}),
}


@dataclass(frozen=True)
class Edit:
    """A user types `mine` into a form. Meanwhile, a colleague patches its resource with `theirs`, or posts `action`.

    `page` has the form, if its own URL does not. `both` has the resource's fields after the user submits again.
    """

    resource: str
    theirs: dict = field(default_factory=dict)
    mine: dict = field(default_factory=dict)
    both: dict = field(default_factory=dict)
    page: str = ""
    action: str = ""


def two_fields(resource, theirs, mine, page=""):
    return Edit(resource, theirs, mine, theirs | mine, page)


ENDPOINT = two_fields("endpoint", {"event_types": ["a.b"]}, {"description": "Mine"})
SCRIPT = Edit(
    "endpoint",
    {"transformation": {"code": f"{CODE} // theirs", "enabled": False}},
    {"code": CODE},
    {"transformation": {"code": CODE, "enabled": False}},
)
RESUME = Edit("paused", action="disable", both={"state": "active"})
ROTATE = Edit("endpoint", action="rotate-secret")
EDITS = {
    f"{CONSOLE}/edit": ENDPOINT,
    f"{CONSOLE}/filter": Edit("endpoint", {"filter": {"type": "a"}}, both={"filter": {"type": "a"}}),
    f"{CONSOLE}/transformation": SCRIPT,
    f"{CONSOLE}/resume": RESUME,
    f"{CONSOLE}/rotate": ROTATE,
    f"{PORTAL}/edit": ENDPOINT,
    f"{PORTAL}/transformation": SCRIPT,
    f"{PORTAL}/transformation/remove": Edit("scripted", SCRIPT.theirs, both={"transformation": None}, page=PORTAL),
    f"{PORTAL}/resume": replace(RESUME, page=PORTAL),
    f"{PORTAL}/rotate-secret": ROTATE,
    f"{SOURCE}/options": two_fields(
        "vendor", {"expect_every_seconds": 3600, "subject_from": "body:user"}, {"type_prefix": "mine"}, SOURCE
    ),
    f"{SOURCE}/change": two_fields("application", {"auth": ["hmac"]}, {"type_from": "body:kind"}, SOURCE),
    f"{SOURCE}/secret": Edit("vendor", {"secret": "theirs"}, {"secret": "mine"}, page=SOURCE),
    f"{SOURCE}/setup": Edit("unfinished", {"secret": "whsec_theirs"}, {"secret": "whsec_mine"}),
    f"{SOURCE}/rotate": Edit("application", action="rotate", page=SOURCE),
    f"{TENANT}/settings": two_fields("tenant", {"notification_emails": ["a@example.com"]}, {"name": "Mine"}),
    f"{TENANT}/branding": Edit(
        "tenant",
        {"portal": {"color": "#112233"}},
        {"portal_name": "Mine"},
        {"portal": {"color": "#112233", "name": "Mine"}},
        f"{TENANT}/settings",
    ),
    "/console/settings/notices/delay": two_fields(
        "tenant", {"notify_after_seconds": 7200}, {}, "/console/settings/notices"
    ),
    CATALOG: two_fields("event type", {"archived": True, "example": {"a": 1}}, {"description": "Mine"}),
}

# These forms create, delete, stop, send or preview something. `tenants/{id}/change` flips one switch, so the only
# change that its user can miss is the same one. A source's `resume` changes only listed handlers that are still paused.
NOT_EDITS = {
    "/console": "sign-in sign-out start erasures endpoints/new customers/{id}/portal replays/{id}/cancel recoveries",
    "/console/erasures/{id}": "finish",
    "/console/recoveries/{id}": "cancel",
    "/console/dead-letters": "discard redrive jobs/{id}/cancel",
    "/console/receipts/{id}": "ack cancel cancel-event discard erase redrive resend send-now uncancel-event",
    "/console/settings": "keys keys/{id}/revoke notices schemas sources sources/new/{provider} tenants tenants/look",
    "/console/settings/notices": "remove test",
    "/console/settings/schemas": "preview {name}/remove",
    CATALOG: "{name}/remove",
    CONSOLE: "disable dismiss pause preview remove replays test try-now",
    SOURCE: "pause rejections/discard rejections/retry remove resume test",
    TENANT: "change remove",
    "/portal/{organization}": "sign-in endpoints/new deliveries/{id}/resend recoveries/{id}/cancel replays/{id}/cancel",
    PORTAL: "delete dismiss pause recover replay reveal-secret test",
}


def editing_routes():
    posted = {route.path_format for route in (*CONSOLE_ROUTES, *PORTAL_ROUTES) if "POST" in route.methods}
    others = {f"{prefix}/{name}" for prefix, names in NOT_EDITS.items() for name in names.split()}
    return sorted(posted - others)


class User:
    """Someone who uses one route's form on a new resource, whose path in the API is `api_path`."""

    def __init__(self, organization, route):
        assert route in EDITS, "Guard the form with `find_stale` and add it to EDITS, or list it in NOT_EDITS."
        self.organization, self.relay = organization, organization.harness
        self.route, self.edit = route, EDITS[route]
        self.customer = None

    async def open(self):
        """Sign in, create the resource, and return the form's page."""
        if self.route.startswith("/portal"):
            token = (await new_session(self.organization))["token"]
            self.customer = Customer(create_portal(self.relay.api.state.deps), token, {})
            await self._allow_scripts(is_allowed=True)
        else:
            key = await self.relay.send("POST", "/v1/keys", {"name": "user", "scopes": ["admin"]})
            self.browser = ConsoleHarness.wrapping(self.relay).browser()
            await self.browser.sign_in(key.json()["secret"])
        self.api_path = await self._create()
        url = self._url(self.edit.page or self.route)
        return await (self.customer.open("GET", url) if self.customer else self.browser.get(url))

    async def _allow_scripts(self, *, is_allowed):
        """Turn the portal's editor on or off. Only without it does an endpoint's page offer to remove the script."""
        self.organization.act_in(None)
        body = {"portal": {"transformations": is_allowed}}
        await self.relay.send("PATCH", f"/v1/tenants/{self.organization.id}", body)
        self.relay.default_headers[:] = [bearer(self.customer.token)]

    async def _create(self):
        if self.edit.resource == "tenant":
            return f"/v1/tenants/{self.organization.id}"
        if self.edit.resource == "event type":
            await self.relay.send("PUT", "/v1/event-types/a.b", {"description": "First"})
            return "/v1/event-types/a.b"
        path, body = NEW_RESOURCES[self.edit.resource]
        created = await self.relay.send("POST", path, body)
        assert created.status == 201, created.body
        path = f"{path}/{created.json()['id']}"
        if self.edit.resource == "paused":
            await self.relay.send("POST", f"{path}/pause")
        elif self.edit.resource == "scripted":
            await self._allow_scripts(is_allowed=False)
        return path

    def _url(self, route):
        return route.format(organization=self.organization.id, id=self.api_path.rpartition("/")[2])

    def form(self, page, index=None):
        """Return the fields of the page's form. The catalog has several, and shows a rejected one last."""
        pattern = rf'<form[^>]* method="post" action="{self._url(self.route)}".*?</form>'
        forms = re.findall(pattern, page.markup, re.DOTALL)
        if index is None:
            index = 0 if page.status == 200 else -1
        alone = Page(replace(page.reply, body=forms[index].encode()))
        return alone.form(alone.values("name")[0])

    async def submit(self, fields, button="save"):
        url, fields = self._url(self.route), fields | {button: "yes"}
        return await (self.customer.open("POST", url, **fields) if self.customer else self.browser.post(url, fields))

    async def miss_change(self, body=None):
        if self.edit.action:
            self.organization.act_in("ada" if self.customer else None)
            reply = await self.relay.send("POST", f"{self.api_path}/{self.edit.action}", {})
        elif self.edit.resource == "scripted":
            await self._allow_scripts(is_allowed=True)
            reply = await self.relay.send("PATCH", self.api_path, self.edit.theirs)
            await self._allow_scripts(is_allowed=False)
        else:
            reply = await self.relay.send("PATCH", self.api_path, body or self.edit.theirs)
        assert reply.status == 200, reply.body

    async def stored(self):
        reply = await self.relay.get(self.api_path)
        assert reply.status == 200, reply.body
        return reply.json()


def assert_contains(document, expected):
    for name, value in expected.items():
        if isinstance(value, dict):
            assert_contains(document[name], value)
        else:
            assert document[name] == value


@pytest.mark.parametrize("route", editing_routes())
async def test_stale_form_saves_nothing_until_its_user_has_seen_the_change(organization, route):
    user = User(organization, route)
    form = user.form(await user.open())
    await user.miss_change()
    theirs = await user.stored()

    rejected = await user.submit(form | user.edit.mine)
    assert rejected.status in (412, 422)
    assert rejected.alert
    assert await user.stored() == theirs

    if user.edit.both:
        assert (await user.submit(user.form(rejected))).status in (200, 303)
        assert_contains(await user.stored(), user.edit.both)


@pytest.mark.parametrize("route", [route for route, edit in EDITS.items() if edit.both])
async def test_form_from_an_earlier_release_is_saved(organization, route):
    user = User(organization, route)
    form = user.form(await user.open())
    del form["shown"]
    assert (await user.submit(form | user.edit.mine)).status in (200, 303)


@pytest.mark.parametrize(
    ("route", "button"),
    [(f"{CONSOLE}/edit", "refresh"), (f"{CONSOLE}/filter", "try"), (f"{PORTAL}/edit", "preview")],
)
async def test_form_is_still_stale_after_a_preview(organization, route, button):
    user = User(organization, route)
    form = user.form(await user.open())
    await user.miss_change()
    previewed = await user.submit(form, button)
    assert previewed.status == 200
    assert (await user.submit(user.form(previewed))).status == 422


@pytest.mark.parametrize("route", [f"{CONSOLE}/edit", f"{PORTAL}/edit"])
async def test_change_behind_a_mask_is_noticed(organization, route):
    user = User(organization, route)
    form = user.form(await user.open())
    await user.miss_change({"headers": {"X-Key": "theirs"}})
    assert (await user.submit(form | {"headers": ""})).status == 422


async def test_change_outside_the_form_does_not_stop_it(organization):
    user = User(organization, f"{TENANT}/branding")
    form = user.form(await user.open())
    await user.miss_change({"name": "Theirs"})
    assert (await user.submit(form | {"portal_name": "Mine"})).status == 303
    assert_contains(await user.stored(), {"name": "Theirs", "portal": {"name": "Mine"}})


async def test_new_event_type_does_not_replace_an_entry(organization):
    user = User(organization, CATALOG)
    form = user.form(await user.open(), index=-1) | {"description": "Mine"}
    assert (await user.submit(form | {"type": "c.d"})).status == 303
    rejected = await user.submit(form | {"type": "a.b"})
    assert (user.form(rejected)["description"], (await user.stored())["description"]) == ("Mine", "First")


async def test_script_editor_shows_the_other_script_and_takes_it_unless_the_user_wrote_one(organization):
    user = User(organization, f"{CONSOLE}/transformation")
    form = user.form(await user.open())
    await user.miss_change()
    rejected = await user.submit(form | {"code": CODE})
    assert rejected.texts('id="other-code"') == [f"{CODE} // theirs"]

    await user.miss_change({"transformation": {"code": f"{CODE} // newer"}})
    unedited = user.form(rejected) | {"code": f"{CODE} // theirs"}
    assert user.form(await user.submit(unedited))["code"] == f"{CODE} // newer"
