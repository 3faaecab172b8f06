"""Audit log actions and field-level diffs.

If a field may contain a secret, the audit log records its name but never its value.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, fields
from enum import StrEnum
from uuid import UUID

from relay.domain.auth.credentials import SourceAuth
from relay.domain.endpoints.config import EndpointConfig

LOCAL_ACTOR = "local"
"""The actor recorded when a key is created directly in the database."""


class AuditAction(StrEnum):
    """An audited operation, written as `resource.verb`."""

    ENDPOINT_CREATE = "endpoint.create"
    ENDPOINT_CHANGE = "endpoint.change"
    ENDPOINT_REMOVE = "endpoint.remove"
    ENDPOINT_PAUSE = "endpoint.pause"
    ENDPOINT_RESUME = "endpoint.resume"
    ENDPOINT_ROTATE = "endpoint.rotate_secret"
    KEY_CREATE = "key.create"
    KEY_REVOKE = "key.revoke"
    SOURCE_CREATE = "source.create"
    SOURCE_CHANGE = "source.change"
    SOURCE_ROTATE = "source.rotate"
    SOURCE_REMOVE = "source.remove"
    TENANT_CREATE = "tenant.create"
    TENANT_CHANGE = "tenant.change"
    TENANT_REMOVE = "tenant.remove"
    SCHEMA_PUT = "schema.put"
    RECEIPT_REDRIVE = "receipt.redrive"
    DELIVERY_REDRIVE = "delivery.redrive"
    DEAD_LETTERS_REDRIVE = "dead_letters.redrive"
    DEAD_LETTERS_DISCARD = "dead_letters.discard"


@dataclass(frozen=True, slots=True)
class AuditActor:
    """The caller who requested a change. `actor` is the name of the caller's credential, and `entry_id` is the ID of
    the audit log entry for the change.
    """

    actor: str
    tenant: str
    entry_id: UUID


@dataclass(frozen=True, slots=True)
class FieldChange:
    """A changed field. `old` and `new` are None if the field is `hidden`."""

    field: str
    hidden: bool
    old: object = None
    new: object = None


_SENSITIVE_FIELDS = frozenset({"url", "headers"})
"""Fields whose values are omitted from the audit log, because they may contain the receiver's credentials."""


def config_changes(old: EndpointConfig, new: EndpointConfig) -> tuple[FieldChange, ...]:
    """Return the endpoint fields that differ, in declaration order."""
    changes = []
    for each in fields(EndpointConfig):
        before, after = getattr(old, each.name), getattr(new, each.name)
        if before != after:
            hidden = each.name in _SENSITIVE_FIELDS
            changes.append(FieldChange(each.name, hidden) if hidden else FieldChange(each.name, hidden, before, after))
    return tuple(changes)


def source_auth_changes(old: SourceAuth, new: SourceAuth) -> tuple[FieldChange, ...]:
    """Return the source's authentication fields that differ. Their values are included, because none is secret."""
    changes = []
    for each in fields(SourceAuth):
        before, after = getattr(old, each.name), getattr(new, each.name)
        if before != after:
            changes.append(FieldChange(each.name, hidden=False, old=before, new=after))
    return tuple(changes)


def config_details(config: EndpointConfig) -> Mapping[str, object]:
    """Return a new endpoint's configuration for the audit log, without sensitive fields."""
    values = ((each.name, getattr(config, each.name)) for each in fields(EndpointConfig))
    return {name: value for name, value in values if name not in _SENSITIVE_FIELDS | {"name"}}
