"""An organization with customers, for tests that use the API harness."""

from dataclasses import dataclass
from typing import TYPE_CHECKING

from relay.domain.auth.tenants import TenantKind
from tests.support.credentials import bearer

if TYPE_CHECKING:
    from tests.gateway.api.harness import Harness

UIDS = ("ada", "bob", "cyd")


@dataclass(frozen=True)
class Organization:
    """An organization, the secret of its admin key, and its customers' ids by uid."""

    harness: Harness
    id: str
    secret: str
    customers: dict[str, str]

    def headers(self, customer: str | None = None) -> list[tuple[str, str]]:
        """Return the headers with which the organization's key acts in a customer, or in the organization."""
        return [bearer(self.secret), *([] if customer is None else [("Relay-Tenant", customer)])]

    def act_in(self, customer: str | None = None) -> None:
        """Send the harness's later requests with these headers."""
        self.harness.default_headers[:] = self.headers(customer)


async def create_organization(harness: Harness, tenant: str = "acct_org", uids: tuple[str, ...] = UIDS) -> Organization:
    """Create an organization with customers. The harness's later requests use its admin key."""
    await harness.credentials.tenant(tenant, kind=TenantKind.ORGANIZATION)
    organization = Organization(harness, tenant, (await harness.credentials.key("admin", tenant=tenant)).secret, {})
    organization.act_in()
    for uid in uids:
        reply = await harness.send("POST", "/v1/tenants", {"name": uid.title(), "uid": uid})
        assert reply.status == 201, reply
        organization.customers[uid] = reply.json()["id"]
    return organization
