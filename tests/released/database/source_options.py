"""Add vendor sources with options, kept rejections and a lost event to the scenario."""

import base64

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.released.database.calls import request, send
from tests.released.database.jobs import ADDRESS, EXPIRING
from tests.released.database.scenario import encode
from tests.released.database.vendors import GITHUB_HMAC, MISREADS_GITHUB, github_request, ingest_path, sign

TENANT = {"Relay-Tenant": "acct_source_options"}
SECRET = "released-vendor-secret"
LARGE_BYTES = 17 * 2**20
"""A source has space for only one unsigned request of this size."""


class SourceOptions:
    """These sources' part of a `Scenario`."""

    def __init__(self, scenario):
        self.scenario = scenario
        scenario.call("POST", "/v1/tenants", {"id": TENANT["Relay-Tenant"], "name": "Source options"})
        scenario.tenants.append(TENANT)

    def write_history(self):
        """Let the payload of an event expire before any endpoint receives it."""
        scenario = self.scenario
        self.lost = github_request(self._source("lost", "github", EXPIRING, secret=SECRET), "lost", SECRET)
        event = scenario.ingest(self.lost, EXPIRING)
        scenario.wait_until("the vendor's payload expires", lambda: scenario.receipt(event)["erased_at"])

    def write_backlog(self):
        self.scenario.endpoint("lost", "github.lost", EXPIRING)
        self.scenario.check("actions", "redelivery of a lost event", self.lost, 200)
        self.scenario.checks["replayed"]["/lost"] = [self.lost["body"]]
        self.scenario.checks["emailed_unsubscribed"] = ADDRESS
        self._places()
        self._schemes()
        self._rejections()
        self._full_source()

    def _places(self):
        scenario = self.scenario
        places = {"id_from": "body:id", "subject_from": "body:user", "ordering_key_from": "query:order"}
        challenge = {"challenge": "query:check", "challenge_response": "json:echo"}
        # Another tenant has a source of this name.
        source = self._source("billing", "token", max_payload_bytes=100, **places, **challenge)
        path = ingest_path(source)
        scenario.endpoint("places", "token.*", TENANT, ordering="key")
        posted = request("POST", f"{path}?order=7", {}, encode({"type": "paid", "id": "1", "user": "grace"}))
        scenario.expect(scenario.ingest(posted, TENANT), {"Relay-Query": "order=7", "Relay-Ordering-Key": "7"})
        assert send(scenario.client, posted).status_code == 200
        self._wait_for(f"/v1/sources/{source['id']}", "last_duplicate")
        scenario.check("credentials", "challenge", request("GET", f"{path}?check=abc", {}), 200, echo="abc")
        scenario.check("credentials", "a source's size limit", request("POST", path, {}, encode("x" * 100)), 413)

    def _schemes(self):
        body, key = encode({"type": "ticket.closed"}), Ed25519PrivateKey.generate()
        public = key.public_key().public_bytes_raw()
        custom = {"header": "X-Signature", "key_encoding": "hex"}
        listed = custom | {"separator": "|", "signed_text": "{header:X-Id}{body}"}
        for source, headers in (
            (
                self._source("basic", "basic", secret=f"ada:{SECRET}"),
                {"Authorization": f"Basic {base64.b64encode(f'ada:{SECRET}'.encode()).decode()}"},
            ),
            (self._source("api-key", "api_key", secret=SECRET, secret_header="X-Key"), {"X-Key": SECRET}),
            (self._source("razorpay", "razorpay", secret=SECRET), {"X-Razorpay-Signature": sign(SECRET, body)}),
            (
                self._source("listed", "hmac", secret=SECRET.encode().hex(), hmac=listed),
                {"X-Id": "7", "X-Signature": f"{sign('other', body)}|{sign(SECRET, b'7' + body)}"},
            ),
            (
                self._source("public-key", "hmac", secret=public.hex(), hmac=custom | {"algorithm": "ed25519"}),
                {"X-Signature": key.sign(body).hex()},
            ),
        ):
            self.scenario.check("credentials", source["name"], request("POST", ingest_path(source), headers, body), 200)
        # These two sign the time, so a recorded request would become stale.
        self._source("standard", "standard", secret=f"whpk_{base64.b64encode(public).decode()}", keep_rejected=False)
        timed = {"signed_text": "{timestamp}.{body}", "timestamp_prefix": "t=", "prefix": "v1=", "tolerance": "1d"}
        self._source("timed", "hmac", secret=SECRET, hmac={"header": "X-Signature", **timed})

    def _rejections(self):
        scenario = self.scenario
        source = self._source("mistyped", **MISREADS_GITHUB, secret=SECRET, subject_from="body:repository")
        path, headers = f"/v1/sources/{source['id']}/rejections", scenario.operator | TENANT
        scenario.endpoint("kept", "github.*", TENANT)
        assert send(scenario.client, github_request(source, "forged", "another-secret")).status_code == 401
        self._wait_for(path, "total")
        assert scenario.call("POST", f"{path}/retry", headers=TENANT)["rejected"] == 1
        kept, erased = (github_request(source, event, SECRET) for event in ("kept", "erased"))
        # The first two are one rejection, and only the repeat has a valid signature.
        for each in (github_request(source, "kept", "another-secret"), kept, erased):
            assert send(scenario.client, each).status_code == 401
        scenario.wait_until("three are kept", lambda: scenario.call("GET", path, headers=TENANT)["total"] == 3)

        # A rejection's time is a deadline, which the restore moves.
        listed = scenario.call("GET", path, headers=TENANT)["data"]
        timeless = [{name: value for name, value in each.items() if name != "received_at"} for each in listed]
        scenario.check("actions", "kept rejections", request("GET", path, headers), 200, data=timeless)
        erase = request("POST", "/v1/erasures", headers, b'{"subject": "erased"}')
        scenario.check("actions", "erase a rejection's subject", erase, 202, status="done")
        correction = request("PATCH", f"/v1/sources/{source['id']}", headers, encode({"hmac": GITHUB_HMAC}))
        scenario.check("actions", "correct the format, which retries the rejections", correction, 200)
        scenario.check("actions", "only the forged one stays", request("GET", path, headers), 200, total=1)
        scenario.checks["replayed"]["/kept"] = [kept["body"]]

    def _full_source(self):
        """Leave a count of requests that did not fit. Erasing the one that did keeps the recording small."""
        source = self._source("full", "github", secret=SECRET, subject_from="query:user", max_payload_bytes=LARGE_BYTES)
        # Equal requests would be one rejection.
        for field, byte in (("total", b"1"), ("not_kept", b"2")):
            large = request("POST", f"{ingest_path(source)}?user=large", {}, byte * LARGE_BYTES)
            assert send(self.scenario.client, large).status_code == 401
            self._wait_for(f"/v1/sources/{source['id']}/rejections", field)
        self.scenario.call("POST", "/v1/erasures", {"subject": "large"}, TENANT)

    def _source(self, name, provider, tenant=TENANT, **fields):
        return self.scenario.call("POST", "/v1/sources", {"name": name, "provider": provider, **fields}, tenant)

    def _wait_for(self, path, field):
        self.scenario.wait_until(f"{path} has {field}", lambda: self.scenario.call("GET", path, headers=TENANT)[field])
