"""Try all of a plan's changes on recent events in one preview, before anything is written."""

from __future__ import annotations

import logging
from dataclasses import replace

from relay.domain.preview import LABELS, TRIED_FIELDS
from relay.extras.config_files.services.plan import Plan
from relay.services.context import Client
from relay.services.preview.models import Impact
from relay.services.preview.proposal import Proposal
from relay.services.preview.service import preview_changes
from relay.web.problems import ProblemError

logger = logging.getLogger(__name__)

_NOT_PREVIEWED = "The changes were not tried on recent events."
_COVERED_SOURCE_FIELDS = ("type_prefix", "secret", "keep_rejected", "expect_every_seconds")
"""A secret has its own warnings. The unlisted fields decide how Relay reads a request, before it is stored."""

_TRIED = {"endpoints": TRIED_FIELDS, "sources": ("type_prefix",), "settings": ("strict_schemas",)}


async def preview_plan(client: Client, plan: Plan) -> Impact | None:
    """Return the impact, or None if there is nothing to try. A failure only adds a warning to the plan."""
    proposal, gaps = _proposal(plan), _source_gaps(plan)
    if proposal == Proposal() and not gaps:
        return None
    try:
        impact = await preview_changes(client, proposal)
    except ProblemError as error:
        plan.warnings.append(f"{_NOT_PREVIEWED} {error.problem.detail}")
        return None
    except Exception:
        logger.exception("preview_met_bug")
        plan.warnings.append(f"{_NOT_PREVIEWED} Check Relay's logs for `preview_met_bug`.")
        return None
    impact.coverage.not_tried = _not_tried(plan)
    if gaps:
        impact.coverage.gaps += gaps
        impact.coverage.complete = False
    return impact


def _proposal(plan: Plan) -> Proposal:
    """Keep the endpoints that change, and those that can get the events of a source that changes."""
    sources = plan.changed_prefixes.keys() | plan.proposal.removed_sources
    changed = {change.path[1] for change, _ in plan.steps if change.path[0] == "endpoints"}
    endpoints = [
        each
        for each in plan.proposal.endpoints
        if each.after is None
        or each.after.name in changed
        or each.after.source in sources
        or (sources and each.after.source is None)
    ]
    prefixes = {name: (f"{old}.", f"{new}.") for name, (old, new) in plan.changed_prefixes.items()}
    return replace(plan.proposal, endpoints=endpoints, type_prefixes=prefixes)


def _not_tried(plan: Plan) -> list[str]:
    """Return the changed fields that the preview does not exercise. Only an endpoint's have no section prefix."""
    names = set()
    for change, _ in plan.steps:
        section = change.path[0]
        if section not in _TRIED or change.action not in ("create", "change"):
            continue
        prefix = "" if section == "endpoints" else f"{section}."
        for changed in change.fields:
            name = changed.field.partition(".")[0]
            if name not in (*_TRIED[section], *LABELS):
                names.add(prefix + name)
    return sorted(names)


def _source_gaps(plan: Plan) -> list[str]:
    return [
        f"The new {', '.join(names)} of the source {change.path[1]} cannot be tried on stored events."
        for change, _ in plan.steps
        if (change.action, change.path[0]) == ("change", "sources")
        and (names := [each.field for each in change.fields if each.field not in _COVERED_SOURCE_FIELDS])
    ]
