"""Warn when a change to an endpoint's retries has a surprising effect, and find settings that do what was meant.

`retry` has four "numbers": `max_attempts`, `base_seconds`, `max_seconds` and `window_seconds`. A request gets a warning
if the retries end sooner than before, or if a number that it set is unused because another limit ends them first.

A warning can include advice: other settings, whose retries last at least about as long as before. The advice is checked
by the same rule, so following it gets no warning. For a new endpoint, "before" is the same endpoint with its default
`retry` and `max_age_seconds`.

Events from vendor sources can have a separate, longer retry policy (see `vendor_retries`), so both are compared.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass, replace
from math import ceil, inf
from typing import Any, NamedTuple

from relay.domain.delivery.backoff import MAX_OWN_ATTEMPTS, RetryPolicy, planned_retries
from relay.domain.delivery.vendor_retries import endpoint_policy, is_complete, vendor_policy
from relay.domain.endpoints.config import EndpointConfig

FIELDS = ("retry", "max_age_seconds")
"""The options that decide when retries end."""

_DAY = 86_400
_MAX_BASE_SECONDS, _MAX_DELAY_SECONDS, _MAX_WINDOW_SECONDS = _DAY, 7 * _DAY, 90 * _DAY
_LIMITS = {"max_attempts", "window_seconds"}

_ADVISED_ATTEMPTS = 100
"""Advice raises the maximum delay until about this many attempts fill the window."""

_TOLERATED_LOSS = 0.05
"""Changing only the delays shifts the last attempt a little. A loss below this share of the time is not reported."""


class Retries(NamedTuple):
    """The number of attempts and the seconds until the last one, if each fails at once."""

    attempts: int
    seconds: float


class ExpectedRetries(NamedTuple):
    """An endpoint's "outlook": the retries of its usual events, and of vendors' events, whose policy can differ."""

    usual: Retries
    of_vendors: Retries


class RetryAdvice(NamedTuple):
    """The endpoint options to send instead, and the retries that they give.

    `undoes_request` means that the options only restore the previous settings.
    """

    options: dict[str, Any]
    outlook: ExpectedRetries
    undoes_request: bool = False


@dataclass(frozen=True, slots=True)
class RetryWarning:
    """A surprising effect of a change.

    Attributes:
        is_shorter: Whether the retries end sooner than before.
        unused: The name of a number that the request set but that has too little effect. See `_unused_number`.
        ended_by: The name of the limit that ends the retries first.
    """

    before: ExpectedRetries
    after: ExpectedRetries
    is_shorter: bool
    is_shorter_for_vendors: bool
    unused: str | None
    ended_by: str
    advice: RetryAdvice | None = None


def check_retries(
    default: RetryPolicy, before: EndpointConfig, after: EndpointConfig, *, has_vendor_source: bool = False
) -> RetryWarning | None:
    """Return the warning about a change, if it needs one.

    `has_vendor_source` says whether, after the change, the endpoint's source is a vendor's. If it has no source, it
    says whether its tenant has any vendor source.
    """
    if (before.retry, before.max_age_seconds) == (after.retry, after.max_age_seconds):
        return None
    only_vendors = has_vendor_source and after.source is not None
    comparison = _Comparison(default, gets_vendors=has_vendor_source, only_vendors=only_vendors)
    warning = comparison.compare(before, after)
    if warning is None or comparison.policy(after).max_attempts == 1:  # Turning retries off is deliberate.
        return warning
    for advised in comparison.alternatives(before, after, warning):
        # The user may follow the advice instead of the request, or after it. It must get no warning either way.
        if comparison.compare(before, advised) is None and comparison.compare(after, advised) is None:
            options = {name: getattr(advised, name) for name in FIELDS}
            changed = {name: value for name, value in options.items() if value != getattr(after, name)}
            if after.retry != before.retry:  # The advice can replace the request, so it must state `retry` too.
                changed = {"retry": advised.retry, **changed}
            undoes_request = (advised.retry, advised.max_age_seconds) == (before.retry, before.max_age_seconds)
            return replace(warning, advice=RetryAdvice(changed, comparison.outlook(advised), undoes_request))
    return warning


@dataclass(frozen=True, slots=True)
class _Comparison:
    """Compares the retry settings of one endpoint.

    `default` is the installation's policy. `gets_vendors` means that the endpoint can receive vendors' events, and
    `only_vendors` that it receives no others, as a handler does.
    """

    default: RetryPolicy
    gets_vendors: bool
    only_vendors: bool

    def policy(self, config: EndpointConfig, *, for_vendors: bool = False) -> RetryPolicy:
        policy = endpoint_policy(self.default, config)
        if for_vendors or self.only_vendors:
            return policy.for_vendors or policy
        return policy

    def outlook(self, config: EndpointConfig) -> ExpectedRetries:
        usual, of_vendors = self.policy(config), self.policy(config, for_vendors=self.gets_vendors)
        return ExpectedRetries(_retries(usual, config.max_age_seconds), _retries(of_vendors, config.max_age_seconds))

    def compare(self, before: EndpointConfig, after: EndpointConfig) -> RetryWarning | None:
        """Return the warning about a change, without advice, or None if the change needs no warning."""
        old, new = self.outlook(before), self.outlook(after)
        chosen = self._chosen_numbers(before, after)
        required_share = 1.0 if chosen & _LIMITS else 1 - _TOLERATED_LOSS
        is_shorter = new.usual.seconds < old.usual.seconds * required_share
        is_shorter_for_vendors = new.of_vendors.seconds < old.of_vendors.seconds * required_share
        ended_by = _ending_limit(self.policy(after), after.max_age_seconds)
        unused = _unused_number(self.policy(before), self.policy(after), chosen, ended_by)
        if not (is_shorter or is_shorter_for_vendors or unused):
            return None
        return RetryWarning(old, new, is_shorter, is_shorter_for_vendors, unused, ended_by)

    def _chosen_numbers(self, before: EndpointConfig, after: EndpointConfig) -> set[str]:
        """Return the numbers of `retry` to which the request gave a new value."""
        old, chosen = self.policy(before).numbers(), set()
        numbers = dict(after.retry or {})
        numbers.pop("preset", None)
        for name, value in numbers.items():
            if value != old[name]:
                chosen.add(name)
        attempts = numbers.pop("max_attempts", None)
        if self.only_vendors and attempts == vendor_policy(self.default, numbers).max_attempts:
            chosen.discard("max_attempts")  # Relay derives this one for a handler.
        return chosen

    def alternatives(
        self, before: EndpointConfig, after: EndpointConfig, warning: RetryWarning
    ) -> Iterator[EndpointConfig]:
        """Yield candidates for the advice, starting with the closest to the request. The caller checks each one."""
        policy, chosen = self.policy(after), self._chosen_numbers(before, after)
        longest_seconds = max(retries.seconds for retries in (*warning.before, *warning.after))
        wanted_seconds = policy.window_seconds if "window_seconds" in chosen else longest_seconds
        if warning.unused == "retry":  # Keep the requested `retry`, and raise the maximum age that cuts it off.
            yield self._with_retry(after, after.retry)
        # Make the unused number count: spread the chosen attempts over the time, or fill the time with attempts.
        if warning.unused and wanted_seconds >= longest_seconds and not policy.schedule:
            if "max_attempts" in chosen:
                seconds = wanted_seconds if warning.unused == "window_seconds" else longest_seconds
                yield from self._with_policy_if_valid(after, _spread_attempts(policy, seconds))
            yield from self._with_policy_if_valid(after, _fill_window(policy, wanted_seconds, longest_seconds))
        if chosen and not chosen & _LIMITS:  # Keep the new delays, and adjust the limits to them.
            yield from self._with_policy_if_valid(after, _fill_window(policy, longest_seconds, longest_seconds))
        # Restore the previous settings. That fails for a handler whose previous `retry` omitted some numbers, because a
        # handler keeps its current values for those.
        if not (self.only_vendors and before.retry and not is_complete(before.retry)):
            yield replace(after, retry=before.retry, max_age_seconds=before.max_age_seconds)
        # As a last resort, state the previous policy as four numbers, without its fixed schedule.
        previous_policy = replace(self.policy(before), schedule=())
        yield from self._with_policy_if_valid(after, _fill_window(previous_policy, longest_seconds, longest_seconds))

    def _with_policy_if_valid(self, config: EndpointConfig, policy: RetryPolicy) -> Iterator[EndpointConfig]:
        if policy.base_seconds <= _MAX_BASE_SECONDS and policy.window_seconds <= _MAX_WINDOW_SECONDS:
            yield self._with_retry(config, dict(policy.numbers()))

    def _with_retry(self, config: EndpointConfig, retry: dict[str, object] | None) -> EndpointConfig:
        """Set `retry`. Also increase `max_age_seconds` if it would end those retries early."""
        config = replace(config, retry=retry)
        policy = self.policy(config)
        seconds = _retries(policy).seconds
        if seconds <= (config.max_age_seconds or inf):
            return config
        return replace(config, max_age_seconds=_round_up(seconds * (1 + policy.jitter), max_step=seconds))


def _retries(policy: RetryPolicy, max_age_seconds: float | None = None) -> Retries:
    window = min(policy.window_seconds, max_age_seconds or inf)
    return Retries(*planned_retries(replace(policy, window_seconds=window)))


def _next_attempt_at(policy: RetryPolicy, planned: Retries) -> float:
    """Return when one more attempt would be made, if no limit prevented it."""
    return _retries(replace(policy, max_attempts=planned.attempts + 1, window_seconds=inf)).seconds


def _ending_limit(policy: RetryPolicy, max_age_seconds: float | None) -> str:
    """Return the name of the limit that ends the retries first."""
    planned = _retries(policy)
    if _retries(policy, max_age_seconds) != planned:
        return "max_age_seconds"
    return "max_attempts" if planned.attempts == policy.max_attempts else "window_seconds"


def _unused_number(old: RetryPolicy, new: RetryPolicy, chosen: set[str], ended_by: str) -> str | None:
    """Return the name of a number that the request set (`chosen`), but that has too little effect.

    `ended_by` is the limit that ends the retries. If that is the maximum age, and it cuts off a policy that the request
    extended, the result is "retry".
    """
    planned = _retries(new)
    if new.max_attempts == 1:
        return None
    if ended_by == "max_age_seconds":
        previous = _retries(old)
        is_extended = planned.attempts > previous.attempts or planned.seconds > previous.seconds
        return "retry" if is_extended else None
    if ended_by == "max_attempts" and _next_attempt_at(new, planned) > new.window_seconds:
        return None  # Both limits end the retries together.
    if ended_by == "max_attempts":
        other_limit, used = "window_seconds", planned.seconds
    else:
        other_limit, used = "max_attempts", planned.attempts
    if other_limit in chosen:
        # The request set a limit that is never reached. That is expected if it set both limits. In that case, report it
        # only if less than half of it is used, or if it was raised although its old value was enough.
        asked, earlier = getattr(new, other_limit), getattr(old, other_limit)
        is_raised_in_vain = not old.schedule and used <= earlier < asked
        if ended_by not in chosen or used < asked / 2 or is_raised_in_vain:
            return other_limit
    is_delay_raised = "max_seconds" in chosen and new.max_seconds > old.max_seconds
    if is_delay_raised and _retries(replace(new, max_seconds=old.max_seconds)) == planned:
        return "max_seconds"
    return None


def _spread_attempts(policy: RetryPolicy, seconds: float) -> RetryPolicy:
    """Keep the number of attempts, and lengthen the delays until they last for `seconds`."""
    policy = replace(policy, window_seconds=inf)
    even_delay = seconds / (policy.max_attempts - 1)
    if _retries(policy).seconds < seconds:
        step = _unit_within(even_delay)
        caps = range(int(_round_up(policy.max_seconds, step)), _MAX_DELAY_SECONDS + 1, step)
        # Find the lowest maximum delay with which the attempts last long enough.
        index = bisect_left(caps, seconds, key=lambda cap: _retries(replace(policy, max_seconds=cap)).seconds)
        if index < len(caps):
            policy = replace(policy, max_seconds=caps[index])
        else:  # Doubling from this base is too slow.
            delay = _round_up(even_delay, max_step=even_delay)
            policy = replace(policy, base_seconds=delay, max_seconds=delay)
    return _fit_window(policy)


def _fill_window(policy: RetryPolicy, window: float, at_least: float) -> RetryPolicy:
    """Allow as many attempts as fit in `window`, and one more if they would end before `at_least` seconds."""
    policy = replace(policy, max_attempts=MAX_OWN_ATTEMPTS, window_seconds=window)
    delay = window / _ADVISED_ATTEMPTS
    if policy.max_seconds < delay:
        policy = replace(policy, max_seconds=_round_up(delay, max_step=delay))
    planned = _retries(policy)
    if planned.seconds >= at_least:
        return replace(policy, max_attempts=planned.attempts)
    return _fit_window(replace(policy, max_attempts=planned.attempts + 1))


def _fit_window(policy: RetryPolicy) -> RetryPolicy:
    """Choose a round window that holds all the attempts and no further one."""
    planned = _retries(replace(policy, window_seconds=inf))
    next_delay = _next_attempt_at(policy, planned) - planned.seconds
    window = _round_up(planned.seconds, next_delay) if next_delay >= 1 else planned.seconds
    return replace(policy, window_seconds=window)


def _round_up(seconds: float, max_step: float) -> float:
    """Round up to whole days, hours, minutes or seconds, using the largest unit that is at most `max_step`."""
    step = _unit_within(max_step)
    return float(ceil(seconds / step) * step)


def _unit_within(seconds: float) -> int:
    for unit in (_DAY, 3_600, 60):
        if unit <= seconds:
            return unit
    return 1
