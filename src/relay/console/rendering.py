"""Pages out of templates.

Owns the environment of the templates and what all of them can use. Invariant: every value is text where it is placed;
nothing but a template of our own is markup.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from functools import cache
from typing import Any

from jinja2 import Environment, PackageLoader, StrictUndefined

from relay.console.assets import url_of
from relay.web.story.signals import whole

NAVIGATION = (
    ("/console/", "Overview"),
    ("/console/events", "Events"),
    ("/console/endpoints", "Endpoints"),
    ("/console/dead-letters", "Dead letters"),
    ("/console/tail", "Live tail"),
    ("/console/settings", "Settings"),
)
"""What every page leads to."""


@cache
def _environment() -> Environment:
    made = Environment(
        loader=PackageLoader("relay.console"),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        auto_reload=False,
    )
    made.globals |= {"asset": url_of, "navigation": NAVIGATION}
    made.filters |= {"instant": instant, "whole": whole}
    return made


def render(template: str, view: Mapping[str, Any]) -> str:
    """The text of a template with that view. Raises `jinja2.UndefinedError` where the view lacks something."""
    return _environment().get_template(template).render(view)


def instant(text: str | None) -> str:
    """An instant of the API as a person reads it: UTC, to the millisecond."""
    if text is None:
        return "\N{EN DASH}"
    at = datetime.fromisoformat(text).astimezone(UTC)
    return f"{at:%Y-%m-%d %H:%M:%S}.{at.microsecond // 1000:03d}"
