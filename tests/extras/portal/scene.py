"""A customer with one endpoint on a running Relay, whose receiver a test breaks and repairs."""

import re
from urllib.parse import parse_qsl, urlsplit

import httpx

from tests.extras.console.harness import FORM, Page, text_of, values_of
from tests.support.asgi import Reply
from tests.support.credentials import bearer
from tests.support.installation import NO_CA_CONTEXT, eventually
from tests.support.questions import answer_to
from tests.support.showcase import ORDER, WAIT_SECONDS

ONCE = {"max_attempts": 1}


def accept(peer):
    peer.respond()


class Scene:
    """`behavior` responds to the receiver's requests. `accepted` has the receipts of those that `accept` got."""

    def __init__(self, portal, uid, stack, directory):
        self.portal, self.stack, self.directory = portal, stack, directory
        self.api = portal.api.new_customer(uid, uid)
        token = portal.api.call("POST", f"/v1/tenants/{uid}/portal-sessions", {})["token"]
        self._browser = stack.enter_context(
            httpx.Client(
                base_url=self.api.gateway.url,
                headers=dict([bearer(token), FORM]),
                timeout=WAIT_SECONDS,
                trust_env=False,
                verify=NO_CA_CONTEXT,
            )
        )
        self.behavior, self.accepted = accept, []
        self.url = self.endpoint = self.receipt = None

    def serve(self, peer):
        while peer.socket.fileno() >= 0 and (request := peer.read_request()):
            if self.behavior is accept:
                self.accepted += request.values("relay-receipt-id")
            self.behavior(peer)

    def create(self, **fields):
        """Create the endpoint. By default, its first failure makes a dead letter."""
        url = {} if fields.get("transport") == "pull" else {"url": self.url}
        self.endpoint = self.api.call("POST", "/v1/endpoints", {**url, "retry": ONCE, **fields})["id"]

    def change(self, **fields):
        self.api.call("PATCH", f"/v1/endpoints/{self.endpoint}", fields)

    def act(self, action, body=None):
        return self.api.call("POST", f"/v1/endpoints/{self.endpoint}/{action}", body)

    def send(self, payload=ORDER, **headers):
        self.receipt = self.api.send("order.paid", payload, **headers)
        return self.receipt

    def delivery(self):
        """Return the latest event's delivery to the endpoint, or None."""
        deliveries = self.api.call("GET", f"/v1/receipts/{self.receipt}")["deliveries"]
        return next((each for each in deliveries if each["endpoint_id"] == self.endpoint), None)

    async def until(self, state):
        async def has_state():
            return (self.delivery() or {}).get("state") == state

        await eventually(has_state, WAIT_SECONDS, f"the delivery is {state}")

    def open(self, path, form=None):
        """Get a page, or post a form. `path` may omit the portal's base."""
        url = path if path.startswith(self.portal.base) else self.portal.base + path
        response = self._browser.get(url) if form is None else self._browser.post(url, data=form)
        assert response.status_code in (200, 303), text_of(response.text)
        return Page(Reply(response.status_code, dict(response.headers), response.content, ()))

    def outcome(self):
        """Return the markup with which the latest event's page describes the endpoint."""
        markup = self.open(f"/events/{self.receipt}").markup
        found = re.search(rf'<section data-endpoint="{self.endpoint}">(.*?)</section>', markup, re.DOTALL)
        return found[1] if found else ""

    def follow(self, markup, **edits):
        """Choose the remedy that the markup offers, and submit its form with `edits`."""
        button = re.search(r"<div data-remedy=.*?</div>", markup, re.DOTALL)[0]
        (remedy,) = values_of(button, "data-remedy")
        (target,) = values_of(button, "action") or values_of(button, "href")
        if remedy == "open_earlier":
            self.follow(self.open(target).markup)
        elif remedy == "edit":
            form = self.open(target).form("url") | edits
            if answer := answer_to(self.open(target, form)):
                self.open(target, form | answer)
        else:
            url = urlsplit(target)
            self.open(url.path, dict(parse_qsl(url.query)))
