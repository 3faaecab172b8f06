"""Preview a configuration file's effect on recent events, before anything is written.

The preview tries routing, transformations and schemas. The result also lists the changes that it could not try, so that
"no events are affected" is not mistaken for "nothing changes".
"""

import logging
from dataclasses import replace

from relay.domain.preview import LABELS, TRIED_FIELDS
from relay.extras.config_files.services.models import ConfigDiff
from relay.extras.config_files.services.plan import Plan
from relay.services.context import Client
from relay.services.preview.models import Impact
from relay.services.preview.proposal import Proposal, ProposedEndpoint
from relay.services.preview.service import preview_changes
from relay.web.errors import ProblemError

logger = logging.getLogger(__name__)

_NOT_PREVIEWED = "The changes were not tried on recent events."

_TRIED_FIELDS_BY_SECTION = {"endpoints": TRIED_FIELDS, "sources": ("type_prefix",), "settings": ("strict_schemas",)}

_SOURCE_FIELDS_WITHOUT_GAP = ("type_prefix", "secret", "keep_rejected", "expect_every_seconds")
"""The fields of a source that can change without making the preview incomplete.

The other fields decide how Relay turns a request into an event, and the preview sees only stored events. A new secret
gets its own warnings.
"""


async def preview_plan(client: Client, plan: Plan) -> Impact | None:
    """Return the impact, or None if there is nothing to try. A failure only adds a warning to the plan."""
    proposal = _proposal_to_try(plan)
    gaps = _source_gaps(plan.changes)
    is_empty = proposal == Proposal()
    if is_empty and not gaps:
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
    impact.coverage.not_tried = _untried_fields(plan.changes)
    if gaps:
        impact.coverage.gaps += gaps
        impact.coverage.complete = False
    return impact


def _proposal_to_try(plan: Plan) -> Proposal:
    """Return the plan's proposal with its sources' new type prefixes, and without the unaffected endpoints."""
    changed_endpoints = {change.entry_name for change in plan.changes if change.section == "endpoints"}
    changed_sources = plan.changed_prefixes.keys() | plan.proposal.removed_sources
    endpoints = plan.proposal.endpoints
    affected = [endpoint for endpoint in endpoints if _is_affected(endpoint, changed_endpoints, changed_sources)]
    type_prefixes = {source: (f"{old}.", f"{new}.") for source, (old, new) in plan.changed_prefixes.items()}
    return replace(plan.proposal, endpoints=affected, type_prefixes=type_prefixes)


def _is_affected(endpoint: ProposedEndpoint, changed_endpoints: set[str], changed_sources: set[str]) -> bool:
    """Return whether the endpoint changes, or can get the events of a source that changes."""
    config = endpoint.after
    if config is None:  # The plan removes it.
        return True
    if config.name in changed_endpoints:
        return True
    if config.source is None:  # It gets the events of every source.
        return bool(changed_sources)
    return config.source in changed_sources


def _untried_fields(changes: list[ConfigDiff]) -> list[str]:
    """Return the changed fields that the preview does not try, such as `url` (an endpoint's) and `sources.secret`."""
    untried = set()
    for change in changes:
        if change.action == "remove" or change.section not in _TRIED_FIELDS_BY_SECTION:
            continue
        tried = _TRIED_FIELDS_BY_SECTION[change.section]
        prefix = "" if change.section == "endpoints" else f"{change.section}."
        for diff in change.fields:
            name = diff.field.partition(".")[0]  # Report `oauth2.scopes` as `oauth2`.
            if name not in tried and name not in LABELS:
                untried.add(prefix + name)
    return sorted(untried)


def _source_gaps(changes: list[ConfigDiff]) -> list[str]:
    """Return a sentence for each source whose change makes the preview incomplete."""
    gaps = []
    for change in changes:
        if change.section != "sources" or change.action != "change":
            continue
        names = [diff.field for diff in change.fields if diff.field not in _SOURCE_FIELDS_WITHOUT_GAP]
        if names:
            listed = ", ".join(names)
            gaps.append(f"The new {listed} of the source {change.entry_name} cannot be tried on stored events.")
    return gaps
