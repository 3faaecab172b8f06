"""Add endpoints that `forward_to` created to the scenario: unchanged, edited, and left behind by a deleted source."""

import time

from tests.released.database.calls import request
from tests.released.database.scenario import encode
from tests.released.database.scripts import ORGANIZATION
from tests.released.database.vendors import github_request, ingest_path, sign

GITHUB_SECRET = "released-forwarded-github-secret"
STRIPE_SECRETS = ["whsec_released_account", "whsec_released_connect"]


class Forwarding:
    """These sources' part of a `Scenario`. Most belong to the default tenant, so the export file has them."""

    def __init__(self, scenario):
        self.scenario = scenario

    def write_history(self):
        source = self._source("forward-deleted", "token")
        self.scenario.wait(self.scenario.ingest(_posted(source, "done")), status="delivered")
        self.scenario.call("DELETE", f"/v1/sources/{source['id']}")

    def write_backlog(self):
        self._vendor_signatures()
        self._rotations()
        self._routing()

    def _vendor_signatures(self):
        scenario = self.scenario
        github = self._source("forward-github", "github", secret=GITHUB_SECRET)
        scenario.expect(scenario.ingest(github_request(github, "push", GITHUB_SECRET)), {"X-GitHub-Event": "push"})

        stripe = self._source("forward-stripe", "stripe", secret=",".join(STRIPE_SECRETS))
        scenario.endpoints["forward-stripe"]["secrets"] += STRIPE_SECRETS
        body, now = encode({"id": "evt_1", "type": "charge.succeeded"}), int(time.time())
        headers = {"Stripe-Signature": f"t={now},v1={sign(STRIPE_SECRETS[1], f'{now}.'.encode() + body)}"}
        scenario.expect(scenario.ingest(request("POST", ingest_path(stripe), headers, body)))

    def _rotations(self):
        """An endpoint follows its source's secret, until it gets its own."""
        scenario, rotated, own = self.scenario, "released-rotated-github-secret", "released-own-endpoint-secret"
        headers = scenario.operator | ORGANIZATION
        for name, method, action, change, secret in (
            ("forward-rotated", "PATCH", "", {"description": "Edited"}, rotated),
            ("forward-unlinked", "POST", "/rotate-secret", {"secret": own}, own),
        ):
            source = self._source(name, "github", ORGANIZATION, secret=GITHUB_SECRET)
            scenario.call(method, scenario.path(name) + action, change, ORGANIZATION)
            rotate = request("POST", f"/v1/sources/{source['id']}/rotate", headers, encode({"secret": rotated}))
            scenario.check("actions", f"rotate the source {name}", rotate, 200)
            read = request("GET", f"{scenario.path(name)}/secret", headers)
            scenario.check("actions", f"secret of the endpoint {name}", read, 200, secret=secret)

    def _routing(self):
        """These sources share a type prefix, so only each endpoint's `source` keeps their events apart."""
        scenario = self.scenario
        plain, narrowed, widened, retyped = sources = [
            self._source(f"forward-{name}", "token") for name in ("plain", "narrowed", "widened", "retyped")
        ]
        urgent = {"data": {"type": "urgent"}}
        for source, change in (
            (narrowed, {"filter": {"metadata": {"source": narrowed["name"]}, **urgent}}),
            (widened, {"filter": urgent}),
            (retyped, {"event_types": ["token.routine"]}),
        ):
            scenario.call("PATCH", scenario.path(source["name"]), change)
        for source in sources:
            for kind in ("urgent", "routine"):
                scenario.check("actions", f"{kind} event of {source['name']}", _posted(source, kind), 200)
        for source, requests in (
            (plain, [_posted(plain, "urgent"), _posted(plain, "routine")]),
            (narrowed, [_posted(narrowed, "urgent")]),
            (widened, [_posted(widened, "urgent")]),
            (retyped, [_posted(retyped, "routine")]),
        ):
            scenario.checks["replayed"][f"/{source['name']}"] = [each["body"] for each in requests]

    def _source(self, name, provider, tenant=None, **fields):
        url = f"{self.scenario.receiver.url}/{name}"
        fields = {"name": name, "provider": provider, "forward_to": url, **fields}
        source = self.scenario.call("POST", "/v1/sources", fields, tenant)
        secret = source["endpoint"]["secret"] or fields["secret"]
        self.scenario.remember(source["endpoint"] | {"name": name, "secret": secret}, {"url": url})
        return source


def _posted(source, kind):
    return request("POST", ingest_path(source), {}, encode({"type": kind, "from": source["name"]}))
