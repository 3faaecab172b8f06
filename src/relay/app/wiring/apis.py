"""Assemble the gateway's routes other than ingest: the API, the Svix-compatible API, the console and the portal."""

from functools import partial
from typing import TYPE_CHECKING

from starlette.types import ASGIApp

from relay import __version__
from relay.app.wiring.routers import ROUTERS
from relay.extras.svix import api as svix
from relay.gateway.api import create_api
from relay.observability.metrics import Metrics
from relay.portability.imports import LazyModule, require_module
from relay.services import ServiceDeps
from relay.settings import Settings
from relay.store.auth.sessions import Sessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.db.database import Database
from relay.store.receipts.statuses import EventStatuses
from relay.store.replication.quorum import fetch_replication_status
from relay.web.auth.signature_reuse import SignatureReuseGuard
from relay.web.lazy_app import LazyApp
from relay.web.middleware import mount, route_by_prefix

if TYPE_CHECKING:
    from relay.extras import console
    from relay.extras.portal import app as portal
    from relay.extras.svix.api import app as svix_app
else:
    require_module("jinja2")
    console, portal = LazyModule("relay.extras.console"), LazyModule("relay.extras.portal.app")
    svix_app = LazyModule("relay.extras.svix.api.app")

API_BODY_BYTES = 1024 * 1024
"""The maximum size of an API request body. The largest valid endpoint definition is about a tenth of this size."""


def create_apis(
    settings: Settings,
    deps: ServiceDeps,
    metrics: Metrics,
    *,
    api_pool: Database,
    checks_pool: Database,
    replay_pool: Database,
) -> ASGIApp:
    """Create the application. The Svix-compatible API and the pages are each loaded on first use.

    `replay_pool` records signed requests, so that they cannot be replayed.
    """
    guard = SignatureReuseGuard(SignedRequests(replay_pool))
    api = create_api(
        deps,
        ROUTERS,
        reuse_guard=guard,
        max_body_bytes=API_BODY_BYTES,
        exposition=metrics.exposition,
        version=__version__,
        public_metrics=settings.public_metrics,
    )

    def create_pages() -> ASGIApp:
        console_app = console.create_console(_console_deps(settings, deps, api_pool, checks_pool))
        return route_by_prefix("/portal", portal.create_portal(deps), console_app)

    pages = LazyApp(create_pages)
    app = route_by_prefix("/portal", pages, api)
    if settings.console:
        app = mount("/console", pages, app)
    svix_api = LazyApp(lambda: svix_app.SvixApi(deps, max_body_bytes=settings.max_payload_bytes + API_BODY_BYTES))
    app = route_by_prefix(svix.INGEST_PREFIX, svix_api, app)
    return route_by_prefix(svix.PREFIX, svix_api, app)


def _console_deps(
    settings: Settings, deps: ServiceDeps, api_pool: Database, checks_pool: Database
) -> console.ConsoleDeps:
    return console.ConsoleDeps(
        services=deps,
        sessions=Sessions(api_pool),
        read_replication_status=partial(fetch_replication_status, checks_pool),
        quorum=settings.journal_quorum,
        statuses=EventStatuses(api_pool),
        runtime=deps.runtime,
        is_draining=deps.is_draining,
        version=__version__,
        identity_provider=_identity_provider(settings, deps),
    )


def _identity_provider(settings: Settings, deps: ServiceDeps) -> console.IdentityProvider | None:
    if not (settings.oidc_issuer and settings.oidc_client_id and settings.oidc_client_secret and settings.oidc_roles):
        return None
    options = console.OidcOptions(
        issuer=settings.oidc_issuer,
        client_id=settings.oidc_client_id,
        client_secret=settings.oidc_client_secret,
        scopes=settings.oidc_scopes,
        roles=settings.oidc_roles,
        ca_file=settings.ca_file,
    )
    return console.IdentityProvider(options, deps.runtime)
