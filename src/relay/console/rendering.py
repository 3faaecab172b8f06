"""Render templates, escaping every value.

Shared templates are in `templates`. A page's own templates are beside its code and are named like `events/list.html`.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from functools import cache
from typing import Any

from jinja2 import ChoiceLoader, Environment, PackageLoader, StrictUndefined
from pydantic import BaseModel

from relay.console.assets import asset_url
from relay.web.story.signals import format_count

NAVIGATION = (
    ("/console/", "Overview"),
    ("/console/events", "Events"),
    ("/console/endpoints", "Endpoints"),
    ("/console/dead-letters", "Dead letters"),
    ("/console/tail", "Live tail"),
    ("/console/settings", "Settings"),
)


@cache
def _environment() -> Environment:
    environment = Environment(
        loader=ChoiceLoader([PackageLoader("relay.console"), PackageLoader("relay.console", "pages")]),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        auto_reload=False,
    )
    environment.globals |= {"asset": asset_url, "navigation": NAVIGATION}
    environment.filters |= {"timestamp": instant, "thousands": format_count}
    return environment


def render(template: str, view: Mapping[str, Any]) -> str:
    """Render a template. Raise `jinja2.UndefinedError` if it uses a missing value."""
    return _environment().get_template(template).render(view)


def render_macro(template: str, macro: str, *args: object) -> str:
    return str(getattr(_environment().get_template(template).module, macro)(*args))


def instant(text: str | None) -> str:
    """Format an RFC 3339 timestamp in UTC, to the millisecond."""
    if text is None:
        return "\N{EN DASH}"
    at = datetime.fromisoformat(text).astimezone(UTC)
    return f"{at:%Y-%m-%d %H:%M:%S}.{at.microsecond // 1000:03d}"


def as_json(model: BaseModel) -> dict[str, Any]:
    """Convert a model to the JSON object that the API would return."""
    return model.model_dump(mode="json", by_alias=True)
