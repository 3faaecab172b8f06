"""Add endpoints with their own signature format, rotations with an overlap, and a customer's own default format."""

from tests.released.database.calls import request
from tests.released.database.scenario import encode
from tests.released.database.vendors import sign

ORGANIZATION = {"Relay-Tenant": "acct_formats"}
OLD_SECRET, NEW_SECRET = "the receiver's secret", "the receiver's next secret"
HMAC = {"header": "X-Acme-Signature", "prefix": "v1=", "signed_text": "{header:X-Acme-Id}.{body}"}
FORMAT = {"signature": "none", "hmac": HMAC, "event_id_header": "X-Acme-Id", "event_type_header": "X-Acme-Event"}


class Formats:
    """These endpoints' part of a `Scenario`. Their format signs no time, so the signatures are known in advance."""

    def __init__(self, scenario):
        self.scenario = scenario

    def write_history(self):
        scenario = self.scenario
        tenant = {"id": ORGANIZATION["Relay-Tenant"], "name": "Formats", "kind": "organization"}
        scenario.call("POST", "/v1/tenants", tenant | {"endpoint_defaults": FORMAT})
        scenario.tenants.append(ORGANIZATION)
        own = {"endpoint_defaults": FORMAT | {"hmac": HMAC | {"header": "X-Other"}}}
        for name, fields, header in (("following", {}, HMAC["header"]), ("differing", own, "X-Other")):
            customer = scenario.call("POST", "/v1/tenants", {"name": name, **fields}, ORGANIZATION)["id"]
            scenario.reads.append((f"/v1/tenants/{customer}", ORGANIZATION))
            headers, body = scenario.operator | {"Relay-Tenant": customer}, encode({"url": scenario.receiver.url})
            create = request("POST", "/v1/endpoints", headers, body)
            expected = FORMAT | {"hmac": {"header": header}}
            scenario.check("actions", f"default format of the {name} customer", create, 201, **expected)

    def write_backlog(self):
        """The short overlap ends within the hour by which the restore ages the recording."""
        scenario = self.scenario
        for name, rotation, overlap, signature in (
            ("format-list", "list", 3 * 86400, "v1={new},v1={old}"),
            ("format-shared", "shared_prefix", 3 * 86400, "v1={new},{old}"),
            ("format-single", "single", 3 * 86400, "v1={old}"),
            ("format-switched", "single", 1200, "v1={new}"),
        ):
            fields = FORMAT | {"hmac": HMAC | {"rotation": rotation}, "secret": OLD_SECRET}
            scenario.endpoint(name, "acme.*", **fields)
            rotate = {"secret": NEW_SECRET, "overlap_seconds": overlap}
            scenario.call("POST", f"{scenario.path(name)}/rotate-secret", rotate)
            old, new = (sign(secret, b"acme-1.{}") for secret in (OLD_SECRET, NEW_SECRET))
            scenario.endpoints[name]["headers"] = {HMAC["header"]: signature.format(old=old, new=new)}
        event = scenario.post("acme.sent", b"{}", key="acme-1")
        scenario.expect(event, {"X-Acme-Id": "acme-1", "X-Acme-Event": "acme.sent"})
