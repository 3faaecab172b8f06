"""The receiving path's table of defaults matches the code."""

from relay.domain.auth.tenants import TEAM_NOTIFY_AFTER_SECONDS
from relay.domain.delivery.vendor_retries import MAX_DELAY_SECONDS, MIN_RETRY_SECONDS
from relay.domain.endpoints.config import DeliveryOptions
from relay.domain.endpoints.handlers import TIMEOUT_SECONDS
from relay.domain.events.idempotency import VENDOR_KEY_SECONDS
from scripts.generate_docs import DOCS

MINUTE, HOUR, DAY = 60, 3600, 86_400


def test_defaults_are_those_of_a_new_handler():
    page = (DOCS / "tutorials/receive-webhooks.md").read_text(encoding="utf-8")
    table = page.partition("| Behavior | Default |\n|---|---|\n")[2].partition("\n\n")[0]
    documented = dict(line.strip("| ").split(" | ") for line in table.splitlines())
    days, hours = MIN_RETRY_SECONDS / DAY, MAX_DELAY_SECONDS / HOUR

    assert documented == {
        "Time for your handler to respond": f"{TIMEOUT_SECONDS:g} seconds",
        "Retries, after any response but a 2xx": f"For {days:g} days, with delays that grow to {hours:g} hour",
        "Requests to one handler": f"{DeliveryOptions().rate_per_second:g} per second",
        "Relay drops a vendor's repeat of an event": f"For {VENDOR_KEY_SECONDS / DAY:g} days",
        "A notice about a failing handler": f"After {TEAM_NOTIFY_AFTER_SECONDS / MINUTE:g} minutes",
    }
