"""Apply routing rules to an event.

Filtering a large payload can take seconds, so a background thread filters such payloads, one at a time.
"""

import asyncio
import logging
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from relay.domain.events.routing import Rule
from relay.domain.filters.event import FilterInput
from relay.portability.resources import max_json_values
from relay.store.journal.payload_memory import LARGE_BYTES

_THREAD = ThreadPoolExecutor(1, thread_name_prefix="filters")

logger = logging.getLogger(__name__)


async def apply_rules(rules: Sequence[Rule], event: FilterInput) -> list[bool]:
    """Return whether each rule accepts the event. A filter that cannot examine the payload counts as a match."""
    if len(event.payload) <= LARGE_BYTES or not any(rule.filter for rule in rules):
        accepted = [rule.accepts(event) for rule in rules]
    else:
        accepted = await asyncio.get_running_loop().run_in_executor(_THREAD, _apply_to_large, rules, event)
    if event.undecided and rules:
        logger.warning("event_too_complex", extra={"fields": {"tenant": rules[0].tenant, "event_id": event.event_id}})
    return accepted


async def accepts(rule: Rule, event: FilterInput) -> bool:
    return all(await apply_rules([rule], event))


def _apply_to_large(rules: Sequence[Rule], event: FilterInput) -> list[bool]:
    # Filter a copy, so that the parsed payload is freed on return. It shares the set `undecided`.
    copy = replace(event, max_values=max_json_values())
    accepted = [rule.accepts(copy) for rule in rules]
    event.steps_left = copy.steps_left  # All filters share the event's work limit.
    return accepted
