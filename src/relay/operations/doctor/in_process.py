"""Get the API's documents from the services in this process, as an operator, so that no gateway has to run."""

from typing import TYPE_CHECKING, cast

from pydantic import BaseModel

from relay.api_client import ApiError
from relay.app.gateway import endpoint_limits
from relay.app.wiring.runtime import system_runtime
from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.domain.auth.references import DEFAULT_TENANT
from relay.extras.notices.services.service import read_notices
from relay.operations.doctor.documents import Documents, Listing, Query
from relay.services import Client, ServiceDeps
from relay.services.auth.keys import list_keys
from relay.services.auth.tenant_models import TenantQuery
from relay.services.auth.tenants import get_tenant, list_tenants
from relay.services.endpoints.service import EndpointListQuery, get_endpoint, list_endpoints
from relay.services.fields import ScopedPageQuery
from relay.services.parsing import parse_filter
from relay.services.signals.service import SignalsQuery, read_signals
from relay.services.sources.sources import list_sources
from relay.settings import Settings
from relay.store.auth.credentials import CredentialStore
from relay.store.auth.tenants import TenantStore
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.endpoints.destinations import Destinations
from relay.store.maintenance.health import DeliveryDeadlines
from relay.store.receipts.receipts import ReceiptReader
from relay.store.replication.barrier import QuorumBarrier
from relay.store.signals.signals import SignalStore
from relay.web.auth.caller import Caller
from relay.web.errors import ProblemError

if TYPE_CHECKING:
    from relay.api_responses import Problem


class _ReadingDeps(ServiceDeps):
    """Only the dependencies that the documents need. The others would start parts of a gateway."""

    def __init__(self, database: Database, settings: Settings, vault: Vault) -> None:
        runtime = system_runtime()
        deadlines = DeliveryDeadlines(settings.retry.window_seconds, settings.receipt_deadline_secs)
        vars(self).update(
            database=database,
            endpoints=EndpointStore(database, vault),
            destinations=Destinations(database, vault, default_retry=settings.retry),
            credentials=CredentialStore(database, vault),
            receipts=ReceiptReader(database, deadlines.ack_seconds),
            signals=SignalStore(database, deadlines),
            # At quorum 1, the signals say nothing about the standbys, which the `quorum` check reports.
            barrier=QuorumBarrier(database, quorum=1, seconds=0.0, runtime=runtime, emit=lambda _: None),
            runtime=runtime,
            limits=endpoint_limits(settings),
            secret_overlap_seconds=settings.secret_overlap_secs,
        )


class InProcessDocuments(Documents):
    """The documents of every tenant. Without the right `vault`, they lack only the encrypted values."""

    check = "database"

    def __init__(self, database: Database, settings: Settings, vault: Vault | None) -> None:
        super().__init__(self._call)
        self._deps = _ReadingDeps(database, settings, vault or Vault([new_key()]))
        self._settings = settings

    async def tenants(self) -> Listing[str | None]:
        """List first the tenants that have open problems, so that the time limit leaves out only the others."""
        listed = await super().tenants()
        troubled = []
        try:
            summary = await self._deps.signals.problems.read(None)
            problems = summary.followed_by(summary.of_customers).problems
            for tenant_id in dict.fromkeys(problem.tenant for problem in problems):
                if tenant := await self._deps.store(TenantStore).get(tenant_id):
                    troubled.append(tenant.config.parent or tenant.id)  # An organization's signals cover its customers.
        except StoreUnavailable:
            return listed  # Each tenant's signals still have its problems, or say that they are incomplete.
        return Listing(list(dict.fromkeys([*troubled, *listed.items])), listed.is_complete)

    async def _call(self, path: str, query: Query, tenant: str | None) -> object:
        operator = Caller(tenant or DEFAULT_TENANT, "doctor", "doctor", frozenset({Scope.OPERATOR, Scope.READ}))
        try:
            document = await self._run_service(Client(self._deps, operator, tenant), path, dict(query))
        except ProblemError as error:
            problem = error.problem
            raise ApiError(problem.detail, problem.kind.status, cast("Problem", problem.document())) from error
        return document.model_dump(mode="json", by_alias=True)

    async def _run_service(self, client: Client, path: str, query: dict[str, str]) -> BaseModel:
        match path.removeprefix("/v1/").split("/"):
            case ["signals"]:
                return await read_signals(client, parse_filter(SignalsQuery, query))
            case ["tenants"]:
                return await list_tenants(client, parse_filter(TenantQuery, query))
            case ["tenants", tenant]:
                return await get_tenant(client, tenant)
            case ["endpoints"]:
                return await list_endpoints(client, parse_filter(EndpointListQuery, query))
            case ["endpoints", endpoint]:
                return (await get_endpoint(client, ids.parse(ids.ENDPOINT, endpoint))).value
            case ["keys"]:
                return await list_keys(client, parse_filter(ScopedPageQuery, query))
            case ["sources"]:
                return await list_sources(client, parse_filter(ScopedPageQuery, query), self._settings.url)
            case ["notices"]:
                return await read_notices(client, self._settings.url)
            case _:
                raise ValueError(f"No service is mapped to {path}.")
