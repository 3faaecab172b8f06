"""Add a vendor's handlers, sources' test events and a customer's own source to the scenario."""

import base64
import hmac

from tests.released.database.calls import bearer, request
from tests.released.database.customers import ORGANIZATION
from tests.released.database.scenario import encode
from tests.released.database.vendors import ingest_path

PREVIOUS_SECRET, SECRET = "released-previous-shopify-secret", "released-current-shopify-secret"
SIGNATURE = "X-Shopify-Hmac-Sha256"
FORWARDED = {"X-Legacy-Signature": "made-with-another-key", "X-Shop-Token": "released-shop-token"}


def _signed(secret, body):
    return {SIGNATURE: base64.b64encode(hmac.digest(secret.encode(), body, "sha256")).decode()}


class Handlers:
    """The handlers' part of a `Scenario`. They belong to the default tenant, so the export file has them."""

    def __init__(self, scenario):
        self.scenario = scenario

    def write_history(self):
        self._customers_source()
        self._failed_test()

    def _failed_test(self):
        scenario = self.scenario
        source = scenario.call("POST", "/v1/sources", {"name": "tested", "provider": "shopify", "secret": SECRET})
        scenario.receiver.statuses["/rejects-tests"] = 422
        scenario.endpoint("rejects-tests", "*", source="tested", retry={"max_attempts": 1})
        scenario.call("POST", f"/v1/sources/{source['id']}/test", {"type": "orders/paid", "payload": "{}"})
        scenario.wait(scenario.newest_event({}, b"{}"), state="discarded")

    def _customers_source(self):
        """Let an organization take over a source whose scheme its restricted customer chose."""
        scenario = self.scenario
        customer = {"Relay-Tenant": scenario.call("POST", "/v1/tenants", {"name": "receiving"}, ORGANIZATION)["id"]}
        key = bearer(scenario.call("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]}, customer)["secret"])
        fields = {"name": "own", "provider": "hmac", "secret": PREVIOUS_SECRET, "hmac": {"header": "X-Signature"}}
        path = f"/v1/sources/{scenario.call('POST', '/v1/sources', fields, key)['id']}"
        scenario.call("POST", f"{path}/rotate", {"secret": SECRET}, customer)
        scenario.tenants.append(customer)
        change = request("PATCH", path, key, encode({"hmac": {"header": "X-Other"}}))
        scenario.check("credentials", "customer changes the use of its organization's secret", change, 403)

    def write_backlog(self):
        scenario = self.scenario
        fields = {"name": "store", "provider": "shopify", "forward_headers": list(FORWARDED)}
        source = scenario.call("POST", "/v1/sources", fields | {"secret": PREVIOUS_SECRET})
        scenario.endpoint("store-handler", "*", source="store", sign_as_vendor=True)
        scenario.endpoint("store-archive", "*", source="store")
        path, body = f"/v1/sources/{source['id']}", encode({"order": 1})

        vendors = {"X-Shopify-Topic": "orders/paid", "X-Shopify-Webhook-Id": "1", "User-Agent": "Shopify-Captain-Hook"}
        vendors |= FORWARDED
        posted = request("POST", f"{ingest_path(source)}?shop=eu", vendors | _signed(PREVIOUS_SECRET, body), body)
        self._expect(scenario.ingest(posted), vendors, "shop=eu")
        # The handler must now get another signature than the vendor sent.
        scenario.call("POST", f"{path}/rotate", {"secret": SECRET})

        scenario.call("POST", f"{path}/test", {"type": "orders/paid", "payload": '{"order": 2}'})
        self._expect(scenario.newest_event({}, b'{"order": 2}'), {"Relay-Test": "true"})

    def _expect(self, event, headers, query=""):
        """Expect the vendor's request at the handler, and none of its signatures or tokens at the other endpoint."""
        self.scenario.expect(event)
        expected = {each["path"]: each for each in self.scenario.checks["deliveries"]}
        expected["/store-handler"]["headers"] |= headers | _signed(SECRET, event["payload"])
        expected["/store-handler"]["query"] = query
        expected["/store-archive"]["headers"] |= dict.fromkeys([SIGNATURE, *FORWARDED])
