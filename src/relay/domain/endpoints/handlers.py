"""The delivery rules of a handler, which is an HTTP endpoint whose `source` is a vendor's.

Relay's 200 ends the vendor's own retries. A handler therefore starts with three days of retries after any failure, and
30 seconds to respond.

These "rules" are the ordinary endpoint options in `FIELDS`. `retry` is either a preset or four "numbers", such as
`max_attempts` and `window_seconds`. Changing one rule or one number leaves the others as they are. The exception is
`max_attempts`: unless the user set it, it is recomputed so that it never ends the retries early.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from relay.domain.delivery.backoff import PRESETS, RetryPolicy
from relay.domain.delivery.vendor_retries import is_complete, opts_out, vendor_policy
from relay.domain.endpoints.config import BreakerHolds, EndpointConfig, RetryOn

Rules = Mapping[str, Any]

TIMEOUT_SECONDS = 30.0
FIELDS = ("retry", "retry_on", "breaker_holds", "timeout_seconds")


def rules_of(config: EndpointConfig) -> dict[str, Any]:
    return {name: getattr(config, name) for name in FIELDS}


def lacks_rules(current: Rules) -> bool:
    """Return whether a handler leaves a rule to the installation, as those of earlier releases do."""
    return current["timeout_seconds"] is None or not is_complete(current["retry"] or {})


def policy_for_tests(default: RetryPolicy, own: RetryPolicy) -> RetryPolicy:
    """Return the policy for a test event that is sent to a handler directly.

    It has only the numbers that the user changed in the handler's `own` policy, on top of the installation's `default`.
    If the user chose a window or a preset, it is the `own` policy.
    """
    initial = vendor_policy(default, {}).numbers()
    chosen = {name: value for name, value in own.numbers().items() if value != initial[name]}
    return own if "window_seconds" in chosen or own.schedule else default.with_overrides(chosen)


PLAIN_RULES: Rules = rules_of(EndpointConfig(name="", url=""))
"""The rules of an endpoint that sets none."""


@dataclass(frozen=True, slots=True)
class HandlerDefaults:
    """The installation's settings, and the `inherited` defaults of the tenant's organization."""

    retry: RetryPolicy
    timeout_seconds: float
    max_timeout_seconds: float
    inherited: Rules
    # True if the caller is a customer who may not exceed its organization's defaults.
    is_restricted: bool = False

    @property
    def rules(self) -> dict[str, Any]:
        """The rules of a new handler."""
        if self.is_restricted:
            allowed = {**PLAIN_RULES, "retry_on": RetryOn.ALL, "timeout_seconds": self.timeout_seconds}
            return {name: self.inherited.get(name, value) for name, value in allowed.items()}
        timeout = max(TIMEOUT_SECONDS, self.inherited.get("timeout_seconds", self.timeout_seconds))
        return {
            "retry": vendor_policy(self.retry, {}).numbers(),
            "retry_on": RetryOn.ALL,
            "breaker_holds": BreakerHolds.RETRIES,
            "timeout_seconds": min(timeout, self.max_timeout_seconds),
        }

    def override(self, current: Rules, given: Rules) -> dict[str, Any]:
        """Return the `current` rules with the `given` ones applied. In `given`, None selects the default."""
        defaults = self.rules
        rules = {name: given.get(name, current[name]) or defaults[name] for name in FIELDS}
        if (numbers := given.get("retry")) and "preset" not in numbers:
            rules["retry"] = self._merged(self._as_numbers(current["retry"] or defaults["retry"]), numbers).numbers()
        return rules

    def starting_rules(self, stored: Rules, *, was_handler: bool) -> dict[str, Any]:
        """Return an existing endpoint's rules as a handler, before a request's changes are applied to them."""
        if not was_handler:
            return self.from_plain_endpoint(stored)
        return self.from_older_release(stored) if lacks_rules(stored) else dict(stored)

    def from_plain_endpoint(self, current: Rules) -> dict[str, Any]:
        """Return the rules of an endpoint that becomes a handler. It keeps the values that differ from its defaults."""
        ordinary = {**PLAIN_RULES, **self.inherited}
        chosen = {name: current[name] for name in FIELDS if current[name] != ordinary[name]}
        if (own := chosen.get("retry")) and "preset" not in own and not self.is_restricted:
            chosen["retry"] = vendor_policy(self.retry, own).numbers()
        return self.override(self.rules, chosen)

    def from_older_release(self, current: Rules) -> dict[str, Any]:
        """Return the rules of a handler that an earlier release stored.

        If its `retry` opted out of the long retries by setting a short limit, it gains only the timeout.
        """
        if opts_out(own := current["retry"] or {}):
            timeout = self.from_plain_endpoint(current)["timeout_seconds"]
            return {**current, "retry": self.retry.with_overrides(own).numbers(), "timeout_seconds": timeout}
        return self.from_plain_endpoint(
            {name: None if current[name] == PLAIN_RULES[name] else current[name] for name in FIELDS}
        )

    def _merged(self, old: RetryPolicy, numbers: Rules) -> RetryPolicy:
        """Apply new numbers to a policy, and recompute `max_attempts` unless the user chose it."""
        new = old.with_overrides(numbers)
        keeps_attempts = self.is_restricted or "max_attempts" in numbers or old != self._with_default_attempts(old)
        return new if keeps_attempts else self._with_default_attempts(new)

    def _with_default_attempts(self, policy: RetryPolicy) -> RetryPolicy:
        """Return the policy with enough attempts to fill its window."""
        numbers = policy.numbers()
        del numbers["max_attempts"]
        return vendor_policy(self.retry, numbers)

    def _as_numbers(self, retry: Rules | None) -> RetryPolicy:
        """Convert a `retry` option to a policy that can be changed number by number."""
        if self.is_restricted:
            return self.retry.with_overrides(retry or {})
        if retry and "preset" in retry:
            # Doubling delays need more attempts than a preset's to fill its window.
            return self._with_default_attempts(PRESETS[retry["preset"]])
        return vendor_policy(self.retry, retry or {})
