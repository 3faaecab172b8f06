"""Add vendor sources to the scenario, with their secrets, events and deduplication keys."""

import hmac
from urllib.parse import urlsplit

from tests.released.database.calls import request, send
from tests.released.database.scenario import encode

TENANT = {"Relay-Tenant": "acct_vendors"}
SECRETS = ["released-previous-github-secret", "released-current-github-secret"]


def sign(secret, body):
    return hmac.digest(secret.encode(), body, "sha256").hex()


class Vendors:
    """The vendors' part of a `Scenario`. These providers sign no time, so their requests stay valid."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Vendors"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        self.github = self._source("github", secret=SECRETS[0])
        self.scenario.call("POST", f"/v1/sources/{self.github['id']}/rotate", {"secret": SECRETS[1]}, TENANT)
        self._source("stripe", secret="whsec_released", type_prefix="stripe.eu")
        self._source("meta")

    def write_backlog(self):
        scenario = self.scenario
        scenario.endpoint("github-events", "github.push", TENANT)
        push = github_request(self.github, "push", SECRETS[1])
        scenario.expect(scenario.ingest(push, TENANT), {"X-GitHub-Event": "push"})
        # A second event would be an unexpected delivery.
        scenario.check("replays", "a vendor's redelivery", push, 200)
        forged = github_request(self.github, "star", "another-secret")
        assert send(scenario.client, forged).status_code == 401
        scenario.check("credentials", "a wrong vendor signature", forged, 401)
        for number, secret in enumerate(SECRETS):
            scenario.check("credentials", secret, github_request(self.github, f"star_{number}", secret), 200)

        body = encode({"type": "ticket.closed", "event_id": 7})
        signed = self._source("hmac", secret=SECRETS[0], id_from="body:event_id", hmac={"header": "X-Signature"})
        for source, headers in ((signed, {"X-Signature": sign(SECRETS[0], body)}), (self._source("token"), {})):
            scenario.check("credentials", source["name"], request("POST", ingest_path(source), headers, body), 200)

        def is_noted():
            source = scenario.call("GET", f"/v1/sources/{self.github['id']}", headers=TENANT)
            return source["last_event"] and source["last_rejection"]

        scenario.wait_until("the source shows its last event and rejection", is_noted)

    def _source(self, provider, **fields):
        fields = {"name": f"from-{provider}", "provider": provider, **fields}
        return self.scenario.call("POST", "/v1/sources", fields, TENANT)


GITHUB_HMAC = {"header": "X-Hub-Signature-256", "prefix": "sha256="}
MISREADS_GITHUB = {
    "provider": "hmac",
    "hmac": GITHUB_HMAC | {"signed_text": "wrong{body}"},
    "type_prefix": "github",
    "type_from": "header:X-GitHub-Event",
    "id_from": "header:X-GitHub-Delivery",
}
"""A source that rejects a `github_request` until it gets `GITHUB_HMAC`."""


def github_request(source, event, secret):
    body = encode({"repository": event})
    headers = {"X-GitHub-Event": event, "X-GitHub-Delivery": f"guid-{event}"}
    return request("POST", ingest_path(source), headers | {"X-Hub-Signature-256": f"sha256={sign(secret, body)}"}, body)


def ingest_path(source):
    return urlsplit(source["ingest_url"]).path
