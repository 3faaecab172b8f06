"""Say which edits make Relay reject a producer's events. `relay.wording.stakes` has the stakes of what Relay holds."""

from collections.abc import Sequence
from datetime import timedelta

from relay.domain.auth.credentials import Proof
from relay.domain.schemas.name import SchemaName
from relay.wording.stakes import Count, Stake, list_names

RECENT = timedelta(days=7)
"""How long a producer counts as active after its last event."""

_RECENTLY = f"in the last {RECENT.days} days"

UNCHECKED = Stake("lockout_unchecked", "Relay could not check every recent event, so this may lock out a producer.")


def changing_uid(old: str) -> Stake:
    return Stake("uid_changed", f"The customer had events {_RECENTLY}. Requests that name it as {old} will get 404.")


def adding_auth(added: Sequence[Proof], *, replaces_secret: bool) -> Stake:
    text = f"The source has published {_RECENTLY}. Its requests will get 401 until they use {' and '.join(added)}."
    if replaces_secret:
        text += " Its current secret stops working immediately."
    return Stake("auth_added", text)


def excluding_types(types: Sequence[str]) -> Stake:
    text = f"The source has published {list_names(types)} {_RECENTLY}. Such events will get 403."
    return Stake("types_forbidden", text, Count(len(types)))


def requiring_schemas(rejected: int, types: Sequence[str]) -> Stake:
    """Describe a preview's sample, in which `rejected` events have these types without a schema."""
    count = Count(rejected)
    text = f"Events of type {list_names(types)} will get 422, because they have no schema."
    return Stake("schemas_required", f"{text} Relay found {count.of('such event')} in a recent sample.", count)


def deleting_schema(event_type: str, successor: SchemaName | None, *, is_inherited: bool, is_strict: bool) -> Stake:
    """Say how Relay then validates the type. `successor` is the newest schema that remains, if any."""
    if successor and is_inherited:
        text = f"This is the customer's last schema for the type. The organization's {successor} will apply."
        return Stake("inherited_schema", text, is_warning=False)
    if successor:
        return Stake("other_schema", f"The highest remaining version, {successor}, will apply.", is_warning=False)
    last = f"This is the last schema for {event_type}."
    if is_strict:
        return Stake("type_rejected", f"{last} Every type needs one, so all events of this type will get 422.")
    return Stake("unvalidated", f"{last} Relay will stop validating events of this type.")
