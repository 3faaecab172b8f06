"""The console's templates, static files and navigation.

The layout is in `templates`. A page's own templates are beside its code and are named like `events/list.html`.
"""

from jinja2 import PackageLoader

from relay.extras.console.links import tenant_url
from relay.extras.ui.rendering import Renderer
from relay.web.assets import Assets
from relay.wording import impact
from relay.wording.delivery_counts import share, skipping_note
from relay.wording.stages import STAGE_NAMES

NAVIGATION_GROUPS = (
    (
        ("/console/", "Overview"),
        ("/console/events", "Events"),
        ("/console/endpoints", "Endpoints"),
        ("/console/settings/sources", "Sources"),
        ("/console/customers", "Customers"),
        ("/console/dead-letters", "Dead letters"),
    ),
    (
        ("/console/settings/event-types", "Event types"),
        ("/console/settings/keys", "Keys"),
        ("/console/settings/audit", "Audit log"),
        ("/console/settings/tenants", "Tenants"),
        ("/console/settings", "Settings"),
    ),
)
NAVIGATION = tuple(link for links in NAVIGATION_GROUPS for link in links)

ASSETS = Assets("/console/static", ("relay.extras.ui", "relay.extras.console"))


# Maps a path prefix to the navigation link that its pages belong to.
_SECTIONS = {href: href for href, _ in NAVIGATION} | {
    "/console/start": "/console/",
    "/console/receipts": "/console/events",
    "/console/erasures": "/console/events",
    "/console/export": "/console/events",
    "/console/tail": "/console/events",
    "/console/replays": "/console/endpoints",
    "/console/recoveries": "/console/dead-letters",
    "/console/customers/dead-letters": "/console/dead-letters",
    "/console/customers/endpoints": "/console/endpoints",
    "/console/settings/schemas": "/console/settings/event-types",
}


def current_section(path: str) -> str:
    """Return the navigation link that a page belongs to. The longest matching prefix wins."""
    for prefix in sorted(_SECTIONS, key=len, reverse=True):
        if path == prefix or path.startswith(f"{prefix}/"):
            return _SECTIONS[prefix]
    return ""


_RENDERER = Renderer(
    ASSETS,
    PackageLoader("relay.extras.console"),
    PackageLoader("relay.extras.console", "pages"),
    navigation=NAVIGATION_GROUPS,
    current_section=current_section,
    impact_wording=impact,
    share=share,
    skipping_note=skipping_note,
    stage_names=STAGE_NAMES,
    tenant_url=tenant_url,
)
render = _RENDERER.render
render_macro = _RENDERER.render_macro
