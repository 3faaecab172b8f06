"""The sending path's table of defaults matches the code."""

from relay.domain.delivery.backoff import PATIENT
from relay.domain.endpoints.config import DeliveryOptions, RetryOn, SignatureProfile
from relay.services.endpoints.defaults import NEW_ORGANIZATION_DEFAULTS
from scripts.docs.retry_table import retry_delays
from scripts.generate_docs import DOCS

DAY = 86_400


def test_defaults_are_those_of_a_new_organization():
    page = (DOCS / "tutorials/send-webhooks.md").read_text(encoding="utf-8")
    table = page.partition("| Behavior | Default |\n|---|---|\n")[2].partition("\n\n")[0]
    documented = dict(line.strip("| ").split(" | ") for line in table.splitlines())
    defaults = NEW_ORGANIZATION_DEFAULTS
    delays = retry_delays({"patient": PATIENT}[defaults["retry"]["preset"]])
    retried = {RetryOn.ANY: "any failure except a 410"}[defaults["retry_on"]]

    assert documented == {
        "Signature": {SignatureProfile.STANDARD: "Standard Webhooks"}[defaults["signature"]],
        "Time to respond": f"{defaults['timeout_seconds']:g} seconds",
        "Retries": f"{len(delays) + 1} attempts in about {sum(delays) / DAY:.0f} days, after {retried}",
        "Relay disables the endpoint": f"After a 410, or {defaults['disable_after_seconds'] / DAY:g} days of failures",
        "Rate limit": f"{defaults.get('rate_per_second', DeliveryOptions().rate_per_second):g} requests per second",
    }
