"""The portal's templates, static files, theme and security headers."""

from collections.abc import Sequence

from jinja2 import PackageLoader
from starlette.responses import HTMLResponse, Response

from relay.domain.auth.portal import PortalSettings
from relay.extras.ui.rendering import Renderer
from relay.web.assets import Assets

PREFIX = "/portal"
ASSETS = Assets(f"{PREFIX}/static", ("relay.extras.ui", "relay.extras.portal"))

_RENDERER = Renderer(ASSETS, PackageLoader("relay.extras.portal"), PackageLoader("relay.extras.portal", "pages"))

_EQUAL_CONTRAST_LUMINANCE = 0.179
"""The luminance at which black and white text have the same contrast, 4.58:1. WCAG requires 4.5:1."""


def render(template: str, settings: PortalSettings | None, /, **view: object) -> str:
    """Render a template with an organization's settings, or with None if the organization is unknown."""
    return _RENDERER.render(template, {"brand": settings or PortalSettings(), **view})


def html(template: str, settings: PortalSettings | None, status: int = 200, /, **view: object) -> Response:
    return HTMLResponse(render(template, settings, **view), status, security_headers(settings))


def shell(
    base: str,
    settings: PortalSettings | None,
    status: int = 200,
    error: str = "",
    *,
    without: Sequence[str] = (),
    theme: str = "",
) -> Response:
    """Render the shell: the outer HTML document, into which the portal's JavaScript loads each page.

    `base` is the path of the organization's portal. `without` names the parts that the host page has turned off.
    Without a `theme`, the browser chooses one.
    """
    return html("shell.html", settings, status, base=base, error=error, without=without, theme=theme)


def security_headers(settings: PortalSettings | None) -> dict[str, str]:
    """Return headers that let a page load only the portal's assets and the logo.

    Only the organization's own sites may show the page in a frame.
    """
    settings = settings or PortalSettings()
    images = f"'self' {settings.logo_source or ''}".strip()
    ancestors = " ".join(settings.frame_ancestors) or "'none'"
    return {
        "content-security-policy": (
            f"default-src 'none'; script-src 'self'; style-src 'self'; img-src {images}; connect-src 'self';"
            f" font-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors {ancestors}"
        ),
        "cache-control": "no-store",
        "vary": "authorization",
        "referrer-policy": "no-referrer",
        "x-content-type-options": "nosniff",
    }


def theme_css(color: str | None) -> str:
    """Return a style sheet for an accent color, given as `#rrggbb`, with black or white text on it."""
    if color is None:
        return ""
    text = "#000" if _luminance(color) > _EQUAL_CONTRAST_LUMINANCE else "#fff"
    return f":root {{ --accent: {color}; --on-accent: {text}; }}\n"


def _luminance(color: str) -> float:
    """Return a color's relative luminance, as WCAG defines it."""
    channels = (byte / 255 for byte in bytes.fromhex(color[1:]))
    red, green, blue = (value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4 for value in channels)
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue
