"""Call every operation of the API on a customer's resources."""

import json
import re

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.gateway.api.harness import JSON
from tests.gateway.api.openapi_document import operations
from tests.support.asgi import call

OPERATIONS = {name: each for name, each in operations().items() if each["path"].startswith("/v1/")}
ID = re.compile(r"\b(?!acct_)[a-z]+_[0-9a-f]{32}\b|\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b")


async def filled(harness, organization, uid):
    customer = Victim(harness, organization.customers[uid], organization.headers(uid))
    await customer.fill()
    return customer


def example_body(operation):
    content = operation.get("requestBody", {}).get("content", {})
    media = content.get("application/json") or next(iter(content.values()), {})
    return media["example"] if "example" in media else next(iter(media.get("examples", {}).values()), {}).get("value")


def id_pattern(operation):
    """Return the pattern of the id in the operation's path, or None if the path has no generated id."""
    schemas = [each["schema"] for each in operation["parameters"] if (each["in"], each["name"]) == ("path", "id")]
    return schemas[0].get("pattern", "^acct_") if schemas else None


def path_of(operation, resource):
    values = {
        each["name"]: resource if each["name"] == "id" else each.get("example") or each["schema"]["examples"][0]
        for each in operation["parameters"]
        if each["in"] == "path"
    }
    path = operation["path"].format(**values)
    return f"{path}?timeout=0" if path.endswith("/wait") else path


async def send(harness, operation, path, headers, body):
    if body is None:
        return await call(harness.app, operation["method"], path, headers=headers)
    return await call(harness.app, operation["method"], path, headers=[*headers, JSON], body=json.dumps(body).encode())


class Victim:
    """A tenant that owns a resource of every kind, and the ids of those resources in the order of their creation."""

    def __init__(self, harness, tenant, headers):
        self.harness, self.tenant, self.headers = harness, tenant, headers
        self.ids = []

    def resource_for(self, operation):
        pattern = id_pattern(operation)
        return pattern and next((each for each in (self.tenant, *self.ids) if re.match(pattern, each)), None)

    def body_for(self, operation):
        """Return the operation's example body, with the example's ids replaced by the victim's."""

        def own(match):
            return next((each for each in self.ids if each.rpartition("_")[0] == match[0].rpartition("_")[0]), match[0])

        return json.loads(ID.sub(own, json.dumps(example_body(operation))))

    async def call(self, operation):
        path = path_of(operation, self.resource_for(operation))
        return await send(self.harness, operation, path, self.headers, self.body_for(operation))

    async def fill(self):
        self.harness.default_headers[:] = self.headers
        self.ids += ID.findall(json.dumps([await self.harness.create(name="ledger"), await self.harness.post_event()]))
        await self.harness.attempt(
            DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
        )
        for name, operation in OPERATIONS.items():
            if (
                operation["method"] == "PUT"
                or name.startswith(("create_", "start_"))
                or "201" in operation["responses"]
            ):
                self.ids += ID.findall((await self.call(operation)).body.decode())

    async def rows(self):
        """Return the tenant's rows in every table that names a tenant."""
        columns = await self.harness.sql(
            "select c.oid::regclass::text from pg_class c join pg_attribute a on a.attrelid = c.oid "
            "where c.relkind in ('r', 'p') and not c.relispartition and a.attname = 'tenant'"
        )
        selects = [f"select t::text from {table} t where tenant = $1" for (table,) in columns]  # noqa: S608 - names from the catalog
        selects += [
            "select t::text from tenants t where id = $1",
            "select s::text from endpoint_state s join endpoints e on e.id = s.endpoint_id where e.tenant = $1",
        ]
        return sorted(row[0] for row in await self.harness.sql(" union all ".join(selects), self.tenant))


def attempts(operation, victim, names, headers):
    """Yield each way to aim an operation at the victim as (path, headers, body, whether it must be rejected)."""
    resource, body = victim.resource_for(operation), victim.body_for(operation)
    path = path_of(operation, resource)
    yield path, headers, body, resource is not None
    has_filter = any((each["in"], each["name"]) == ("query", "tenant") for each in operation["parameters"])
    filtered = f"{path}{'&' if '?' in path else '?'}tenant="
    if has_filter:
        yield f"{filtered}*", headers, body, False
    for name in names:
        if len(headers) == 1:
            yield path, [*headers, ("Relay-Tenant", name)], body, True
        if resource == victim.tenant:
            yield path_of(operation, name), headers, body, True
        if has_filter:
            yield filtered + name, headers, body, True
        if isinstance(body, dict):
            yield path, headers, {**body, "tenant": name}, False
        if isinstance(body, list) and len(headers) == 1:
            yield path, headers, [{**each, "tenant": name} for each in body], False
