"""Every form of the console and the portal, and how to make it come back with an error or a question.

A route that accepts a form fails the tests until it is in `FORMS` or `WITHOUT_FIELDS`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

PORTAL = "/portal/{organization}"
SECRET = "hunter2-Zq7xK2mVb9Lr4TtW8pYc3NdH"
URL_WITH_SECRET = f"http://127.0.0.1:9/hook?token={SECRET}"
HEADER_WITH_SECRET = f"Authorization: Bearer {SECRET}"


@dataclass(frozen=True)
class Form:
    """A form that posts or gets `route`. It is on `page`, which is by default the route, and has the field `having`.

    The test types text into every field, which most forms reject, and then enters `wrong`, even into a hidden field.
    With `asks`, the form comes back with a question instead. `user` names a key of the test's scene.
    """

    route: str
    page: str = ""
    having: str = ""
    wrong: Mapping[str, str] = field(default_factory=dict)
    asks: Mapping[str, str] = field(default_factory=dict)
    button: str = ""
    user: str = "admin"
    loses_connection: bool = False

    @property
    def is_in_portal(self) -> bool:
        return self.route.startswith(PORTAL)

    @property
    def name(self) -> str:
        return "-".join(filter(None, [self.route.replace(PORTAL, "/portal").strip("/"), self.having]))


SETTINGS, ENDPOINT = "/console/settings", "/console/endpoints/{id}"
SOURCE, TENANT = f"{SETTINGS}/sources/{{id}}", f"{SETTINGS}/tenants/{{id}}"
BACKWARDS = {"since": "2026-02-01T10:00", "until": "2026-01-01T10:00"}
FUTURE = {"since": "2999-01-01T10:00"}
SECRETS = {"url": URL_WITH_SECRET, "headers": HEADER_WITH_SECRET}
OTHER_SESSION, OLD_PAGE = {"csrf": "other"}, {"seen": "0"}
EXCLUDING = {"filter": '{"data": {"kind": "other"}}'}
FAILING = {"code": "function handler(webhook) { throw new Error('no'); }"}

FORMS = (
    Form("/console/sign-in", user="nobody"),
    Form(
        "/console/start", "/console/start?goal=send", "url", wrong={"url": f"ftp://x/?token={SECRET}"}, user="newcomer"
    ),
    Form("/console/events", having="until", wrong=BACKWARDS, button="Apply"),
    Form("/console/export", wrong=BACKWARDS),
    Form("/console/dead-letters", wrong=BACKWARDS),
    Form(
        "/console/customers/dead-letters",
        "/console/customers/dead-letters?type=a",
        wrong=BACKWARDS,
        user="organization",
    ),
    Form("/console/dead-letters/discard", wrong=OTHER_SESSION),
    Form("/console/erasures", wrong={"subject": "x" * 299}),
    Form("/console/recoveries", wrong={"hours": "", **FUTURE}),
    Form("/console/endpoints/new", wrong=SECRETS),
    Form("/console/endpoints/new", "/console/endpoints/new?transport=slack", "template"),
    Form("/console/endpoints/new", "/console/endpoints/new?transport=sqs", "aws_secret_access_key"),
    Form(f"{ENDPOINT}/edit", wrong=SECRETS, asks=SECRETS | {"event_types": "other"}),
    Form(f"{ENDPOINT}/filter", asks=EXCLUDING, button="Save filter"),
    Form(f"{ENDPOINT}/transformation", asks=FAILING, button="Save transformation"),
    Form(f"{ENDPOINT}/replays", wrong=BACKWARDS),
    Form(f"{ENDPOINT}/rotate", wrong={"secret": "whsec_!"}),
    Form(f"{ENDPOINT}/test", f"{ENDPOINT}/test?examples=1", wrong=OTHER_SESSION),
    Form(f"{SETTINGS}/audit", wrong=BACKWARDS),
    Form(f"{SETTINGS}/keys", f"{SETTINGS}/keys#create"),
    Form(f"{SETTINGS}/sources", f"{SETTINGS}/sources/new/application"),
    Form(f"{SETTINGS}/sources/new/{{provider}}", f"{SETTINGS}/sources/new/hmac"),
    Form(f"{SOURCE}/change", f"{SETTINGS}/sources/{{billing}}"),
    Form(f"{SOURCE}/setup", f"{SETTINGS}/sources/{{whatsapp}}/setup", "secret", wrong=OLD_PAGE),
    Form(f"{SOURCE}/setup", f"{SETTINGS}/sources/{{payments}}/setup", "url", wrong={"url": "ftp://x"}),
    Form(f"{SOURCE}/secret", f"{SETTINGS}/sources/{{payments}}", wrong=OLD_PAGE),
    Form(f"{SOURCE}/options", f"{SETTINGS}/sources/{{payments}}"),
    Form(f"{SOURCE}/test", f"{SETTINGS}/sources/{{payments}}/test"),
    Form(f"{SETTINGS}/event-types", f"{SETTINGS}/event-types#create", "is_new"),
    Form(f"{SETTINGS}/event-types", having="example"),
    Form(
        f"{SETTINGS}/schemas",
        f"{SETTINGS}/schemas#create",
        wrong={"type": "a", "version": "v1", "schema": '{"type": 5}'},
    ),
    Form(f"{SETTINGS}/tenants", f"{SETTINGS}/tenants#create", "id", user="operator"),
    Form(f"{SETTINGS}/tenants", "/console/customers", "uid", user="organization"),
    Form(f"{SETTINGS}/tenants/look", f"{SETTINGS}/tenants", user="operator"),
    Form(f"{TENANT}/settings", f"{SETTINGS}/tenants/{{organization}}/settings", user="operator"),
    Form(f"{TENANT}/branding", f"{SETTINGS}/tenants/{{organization}}/settings", user="organization"),
    Form(f"{SETTINGS}/notices", wrong={"target": f"https://hooks.slack.com/services/{SECRET}"}),
    Form(f"{SETTINGS}/notices/delay", f"{SETTINGS}/notices"),
    Form(
        f"{PORTAL}/endpoints/new",
        wrong=SECRETS | {"url": "https://discord.com/channels/123/456"},
        asks={"url": f"https://example.com/?token={SECRET}", "headers": HEADER_WITH_SECRET, "event_types": "other"},
    ),
    Form(f"{PORTAL}/endpoints/{{id}}/edit", wrong=SECRETS, asks=EXCLUDING | {"headers": HEADER_WITH_SECRET}),
    Form(f"{PORTAL}/endpoints/{{id}}/transformation", asks=FAILING, button="Save transformation"),
    Form(f"{PORTAL}/endpoints/{{id}}/rotate-secret", wrong=OLD_PAGE),
    Form(f"{PORTAL}/endpoints/{{id}}/test", f"{PORTAL}/endpoints/{{active}}/test", loses_connection=True),
    Form(f"{PORTAL}/endpoints/{{id}}/recover", wrong=FUTURE),
    Form(f"{PORTAL}/endpoints/{{id}}/replay", wrong=BACKWARDS),
    Form(f"{PORTAL}/deliveries", loses_connection=True),
    Form(f"{PORTAL}/export", wrong=BACKWARDS),
)

SEARCHES = ("/console/search", "/console/endpoints", "/console/customers", f"{SETTINGS}/event-types")
"""Search boxes that accept any text."""

_RECEIPT_ACTIONS = (
    "redrive",
    "resend",
    "discard",
    "ack",
    "cancel",
    "send-now",
    "cancel-event",
    "uncancel-event",
    "erase",
)

WITHOUT_FIELDS = (
    "/console/sign-out",
    "/console/customers/{id}/portal",
    "/console/dead-letters/redrive",
    "/console/erasures/{id}/finish",
    *(f"/console/{job}/{{id}}/cancel" for job in ("dead-letters/jobs", "replays", "recoveries")),
    *(f"/console/receipts/{{id}}/{action}" for action in _RECEIPT_ACTIONS),
    *(f"{ENDPOINT}/{action}" for action in ("pause", "disable", "resume", "dismiss", "remove", "try-now", "preview")),
    *(f"{SOURCE}/{action}" for action in ("rotate", "remove", "pause", "resume")),
    *(f"{SOURCE}/rejections/{action}" for action in ("retry", "discard")),
    *(f"{TENANT}/{action}" for action in ("change", "remove")),
    *(f"{SETTINGS}/notices/{action}" for action in ("test", "remove")),
    *(f"{SETTINGS}/{kind}/{{name:path}}/remove" for kind in ("event-types", "schemas")),
    f"{SETTINGS}/keys/{{id}}/revoke",
    f"{SETTINGS}/schemas/preview",
    f"{PORTAL}/sign-in",
    f"{PORTAL}/deliveries/{{id}}/resend",
    *(f"{PORTAL}/{job}/{{id}}/cancel" for job in ("recoveries", "replays")),
    *(
        f"{PORTAL}/endpoints/{{id}}/{action}"
        for action in ("reveal-secret", "pause", "resume", "dismiss", "delete", "transformation/remove")
    ),
)
"""The routes that only buttons or scripts post to, so that there is no entry to lose."""
