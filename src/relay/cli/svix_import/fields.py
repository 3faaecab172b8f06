"""The fields that an import copies, in a form in which the copies on both servers can be compared."""

from __future__ import annotations

from datetime import datetime

from relay.cli.svix_import.client import Json


def event_type_fields(item: Json) -> Json:
    flags = item.get("featureFlags") or ([item["featureFlag"]] if item.get("featureFlag") else None)
    return {
        "name": item["name"],
        "description": item.get("description") or "",
        "archived": bool(item.get("archived")),
        "deprecated": bool(item.get("deprecated")),
        "schemas": item.get("schemas"),
        "featureFlags": _as_set(flags),
        "groupName": item.get("groupName"),
    }


def application_fields(item: Json) -> Json:
    return {"name": item["name"], **_common_fields(item)}


def endpoint_fields(item: Json) -> Json:
    return {
        "url": item["url"],
        "description": item.get("description") or "",
        "disabled": bool(item.get("disabled")),
        "eventTypes": _as_set(item.get("eventTypes") or item.get("filterTypes")),
        "channels": _as_set(item.get("channels")),
        **_common_fields(item),
    }


def differences(wanted: Json, current: Json) -> Json:
    return {name: value for name, value in wanted.items() if current[name] != value}


def missing_headers(original: Json, copy: Json) -> list[str]:
    """Return the names of the original's hidden headers that the copy lacks."""
    present = _header_names(copy)
    return sorted(name for name in original["sensitive"] if name.lower() not in present)


def header_changes(original: Json, copy: Json) -> Json:
    """Return the headers to set on the copy, with None for those to remove. Hidden values stay as they are."""
    wanted = _header_names(original)
    removed = [name for name in (*copy["headers"], *copy["sensitive"]) if name.lower() not in wanted]
    shown = {name: value for name, value in original["headers"].items() if name not in copy["sensitive"]}
    return dict.fromkeys(removed) | {name: value for name, value in shown.items() if copy["headers"].get(name) != value}


def has_newer_edits(copy: Json, original: Json) -> bool:
    """Return whether the copy was changed after its creation and after the original's last change."""
    times = (copy["createdAt"], original.get("updatedAt") or copy["createdAt"])
    return all(datetime.fromisoformat(copy["updatedAt"]) > datetime.fromisoformat(time) for time in times)


def _common_fields(item: Json) -> Json:
    rate = item.get("throttleRate") or item.get("rateLimit") or None
    return {"uid": item.get("uid"), "metadata": item.get("metadata") or {}, "throttleRate": rate}


def _header_names(headers: Json) -> set[str]:
    return {name.lower() for name in (*headers["headers"], *headers["sensitive"])}


def _as_set(names: list[str] | None) -> list[str] | None:
    """Sort a list, because Svix returns sets in any order."""
    return sorted(names) if names else None
