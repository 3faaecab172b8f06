"""Decide which imported applications came from the source that is being imported.

Organizations can share a URL, tokens rotate, and Svix's API does not name the organization. Application ids are unique,
though. Each import therefore labels its applications, and an earlier label is the source's own if the source still has
any application with that label.

A JWT's subject names an organization only within one server, and every self-hosted server has the same default one.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Collection, Mapping

from relay.extras.svix.importer.client import Server
from relay.extras.svix.rules.endpoints import digest


def source_label(server: Server) -> str:
    """Return a hash of the URL and the organization, then one of the token. Only a JWT names its organization."""
    try:
        _, claims, _ = server.token.split(".")
        organization = json.loads(base64.urlsafe_b64decode(claims + "=="))["sub"]
    except (ValueError, KeyError, TypeError):
        organization = server.token
    return digest(f"{server.api_url} {organization}") + "-" + digest(server.token)


def similar_applications(label: str, labels: Mapping[str, str | None]) -> list[str]:
    """Return the ids in `labels` that were imported with the same URL and JWT subject, and any token."""
    organization = _organization_hash(label)
    similar = []
    for key, other_label in labels.items():
        if other_label and _organization_hash(other_label) == organization:
            similar.append(key)
    return similar


def _organization_hash(label: str) -> str:
    return label.partition("-")[0]


def own_applications(label: str, listed: Collection[str], labels: Mapping[str, str | None]) -> set[str]:
    """Return the ids in `labels` that came from the source with this label, which now has the `listed` ones."""
    own_labels = {label, *(labels.get(key) for key in listed)} - {None}
    return {key for key, other_label in labels.items() if key in listed or other_label in own_labels}
