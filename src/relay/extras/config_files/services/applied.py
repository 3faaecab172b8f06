"""Remember the fields of each entry that the user wrote, so that a later apply resets those that leave the file."""

from collections.abc import Iterable
from collections.abc import Set as AbstractSet

from relay.extras.config_files.services.models import Fields
from relay.extras.config_files.services.plan import Path, Plan
from relay.services.context import Context, command
from relay.store.config_files.applied import AppliedStore


def applied_store(ctx: Context) -> AppliedStore:
    return AppliedStore(ctx.deps.database, ctx.credentials.vault, ctx.tenant)


def plan_applied_fields(
    plan: Plan, path: Path, entry: Fields, stored: AbstractSet[str], merged: Iterable[str] = ()
) -> None:
    """Plan to store the names of the entry's fields, and of the parts of the objects that a change merges."""
    listed = {name for name, value in entry.items() if value is not None}
    for name in merged:
        if isinstance(entry.get(name), dict):
            listed.update(f"{name}.{part}" for part, value in entry[name].items() if value is not None)
    if listed != stored:
        plan.applied_fields[path] = sorted(listed)


@command()
async def record_entries(ctx: Context, plan: Plan, paths: AbstractSet[Path]) -> None:
    """Store the applied fields and secrets of the entries at `paths`."""
    store = applied_store(ctx)
    for path in sorted(paths):
        fields, secrets = plan.applied_fields.get(path), plan.applied_secrets.get(path, {})
        match path:
            case ("sources", name):
                await store.record_source(name, fields, secrets)
            case ("endpoints", name):
                await store.record_endpoint(name, fields, secrets)
            case _:
                await store.record_settings(plan.applied_fields[path])
