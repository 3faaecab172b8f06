"""Decide which previously imported applications came from the Svix organization that is being imported now.

Svix's API does not name the organization. Organizations can share a URL, and tokens rotate. A token that is a JWT has
the organization as its subject, but every self-hosted server has the same default subject.

Application ids are unique, though. Each import therefore stores a label, made from its URL and token, with its
applications. If Svix still lists one application with an earlier label, all applications with that label came from this
organization.
"""

import base64
import json
from collections.abc import Collection, Mapping

from relay.extras.svix.importer.client import Server
from relay.extras.svix.rules.endpoints import digest


def source_label(server: Server) -> str:
    """Return an import's label, which is two hashes: `ORGANIZATION-TOKEN`.

    The first covers the URL and the JWT's subject, and the second the token. A token that is not a JWT stands in for
    the subject.
    """
    try:
        _, claims, _ = server.token.split(".")
        organization = json.loads(base64.urlsafe_b64decode(claims + "=="))["sub"]
    except ValueError, KeyError, TypeError:
        organization = server.token
    return digest(f"{server.api_url} {organization}") + "-" + digest(server.token)


def similar_applications(label: str, labels: Mapping[str, str | None]) -> list[str]:
    """Return the ids of the applications that were imported with the same URL and JWT subject, and any token.

    `label` is this import's label. `labels` maps the id of each imported application to its stored label.
    """
    organization = _organization_hash(label)
    similar = []
    for application_id, stored_label in labels.items():
        if stored_label and _organization_hash(stored_label) == organization:
            similar.append(application_id)
    return similar


def _organization_hash(label: str) -> str:
    return label.partition("-")[0]


def own_applications(label: str, ids_in_svix: Collection[str], labels: Mapping[str, str | None]) -> set[str]:
    """Return the ids of the imported applications that came from this organization, even if Svix has deleted them.

    `label` is this import's label. `labels` maps the id of each imported application to its stored label.
    """
    organization_labels = {label}
    for application_id in ids_in_svix:
        stored_label = labels.get(application_id)
        if stored_label is not None:
            organization_labels.add(stored_label)
    own_ids = set()
    for application_id, stored_label in labels.items():
        if application_id in ids_in_svix or stored_label in organization_labels:
            own_ids.add(application_id)
    return own_ids
