"""Recompute the outputs of a delivery's transformations, and check them against the stored hashes.

Relay does not store a script's output. It stores a `ScriptRun`, with the script's revision and the output's hash.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from relay.domain.auth.credentials import Scope
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.endpoints import portal
from relay.domain.endpoints.destination import Destination
from relay.domain.events.size_limit import size_limit
from relay.domain.transformations.runs import SHARED_REVISION, ScriptRun, describe_run, find_run
from relay.domain.transformations.script import Script, Transformed
from relay.portability.resources import max_json_values
from relay.sandbox.workers import WorkerUnavailable
from relay.services.context import Context
from relay.services.receipts.models import AttemptTransformation
from relay.store.encryption.vault import DecryptionFailed
from relay.store.receipts.receipts import AttemptView, DeliveryView
from relay.transports.transformed import script_input

MAX_RECOMPUTED = 3
"""How many of a delivery's latest outputs one request recomputes."""


class Recomputed(NamedTuple):
    """A repeated script run. `output` is set if it is verified and the caller may read it."""

    script: Script
    is_verified: bool
    output: Transformed | None


def run_of(delivery: DeliveryView, attempt: AttemptView) -> ScriptRun | None:
    if attempt.outcome_class == OutcomeClass.DEFERRED:
        return None
    return find_run(delivery.script_runs, generation=attempt.generation, attempt=attempt.attempt)


async def recompute(
    ctx: Context, delivery: DeliveryView, destination: Destination, claimed: ClaimedDelivery
) -> dict[ScriptRun, Recomputed]:
    """Repeat the latest runs that had an output. Omit those whose script or worker is unavailable."""
    runs_with_output = [run for run in delivery.script_runs if run.sha256]
    runs = runs_with_output[-MAX_RECOMPUTED:]
    payload = await ctx.deps.receipts.payload(ctx.tenant, delivery.receipt_id) if runs else None
    if payload is None or payload.is_erased:
        return {}
    given = script_input(destination, claimed._replace(payload=payload.body), max_json_values())
    limit = size_limit(claimed.forwarded, ctx.deps.limits.max_payload_bytes)
    recomputed: dict[ScriptRun, Recomputed] = {}
    for run in reversed(runs):
        try:
            script = await _script_of(ctx, destination, run)
            if script is None:
                continue
            result = await ctx.deps.scripts.run(ctx.tenant, script, given, max_body_bytes=limit)
        except WorkerUnavailable, DecryptionFailed:
            break  # The attempts are still worth showing, with `verified` set to null.
        outcome = result.outcome
        repeated = describe_run(outcome, generation=run.generation, attempt=run.attempt, revision=run.revision)
        is_verified = run == repeated
        if script.is_shared and not is_verified:
            continue  # Its earlier versions are not stored, so another script may have written this output.
        is_shown = is_verified and await _may_read(ctx, delivery, run)
        output = outcome if is_shown and isinstance(outcome, Transformed) else None
        recomputed[run] = Recomputed(script, is_verified, output)
    return recomputed


async def _script_of(ctx: Context, destination: Destination, run: ScriptRun) -> Script | None:
    """Return the run's script. For the organization's script, return the current one, but never to a customer."""
    if run.revision != SHARED_REVISION:
        return await ctx.deps.destinations.script(destination.endpoint_id, run.revision)
    if destination.organization is None or ctx.customer_access is not None:
        return None
    return (await ctx.deps.destinations.shared_scripts([destination.organization])).get(destination.organization)


async def _may_read(ctx: Context, delivery: DeliveryView, run: ScriptRun) -> bool:
    """Return whether the caller may read the run's output, which can contain the script's variables.

    A customer may read only the output of its own current script.
    """
    if Scope.ADMIN not in ctx.caller.scopes:
        return False
    if ctx.customer_access is None:
        return True
    endpoint = await ctx.endpoints.get(ctx.tenant, delivery.endpoint_id)
    if endpoint is None or (current := endpoint.config.transformation) is None:
        return False
    return current.revision == run.revision and not portal.hides_script(ctx.customer_access, endpoint.config)


def show_transformations(
    delivery: DeliveryView, attempts: Sequence[AttemptView], recomputed: Mapping[ScriptRun, Recomputed]
) -> list[AttemptTransformation | None]:
    """Describe each attempt's run. Only a run's last attempt in the list has its output, which can be large."""
    runs = [run_of(delivery, attempt) for attempt in attempts]
    last_index = {run: index for index, run in enumerate(runs)}
    return [
        _show(run, recomputed.get(run), with_output=last_index[run] == index) if run else None
        for index, run in enumerate(runs)
    ]


def _show(run: ScriptRun, recomputed: Recomputed | None, *, with_output: bool) -> AttemptTransformation:
    output = recomputed.output if recomputed and with_output else None
    return AttemptTransformation(
        revision=run.revision,
        result=run.result,
        output_sha256=run.sha256,
        verified=recomputed.is_verified if recomputed else None,
        output=output.text if output else None,
    )
