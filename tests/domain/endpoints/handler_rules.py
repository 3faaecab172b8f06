"""Sample rules and defaults of vendors' handlers."""

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.endpoints.handlers import HandlerDefaults

DEFAULTS = HandlerDefaults(DEFAULT, 10, 55, {})
RETRY = {"max_attempts": 120, "base_seconds": 2, "max_seconds": 3_600, "window_seconds": 263_520}
RULES = {"retry": RETRY, "retry_on": "all", "breaker_holds": "retries", "timeout_seconds": 30}
INHERITED = {"retry": {"preset": "patient"}, "retry_on": "any", "breaker_holds": "retries", "timeout_seconds": 15}
