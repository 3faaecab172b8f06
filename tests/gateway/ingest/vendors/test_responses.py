"""A source's last rejection names the options that its owner can set."""

from dataclasses import replace

import pytest

from relay.domain.ids import EPOCH
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.providers import PROVIDERS
from relay.gateway.ingest.vendors.responses import last_rejection, rejection_problem
from tests.domain.auth.samples import SOURCE


@pytest.mark.parametrize(
    ("provider", "cause", "options"),
    [
        ("hmac", Rejection.METHOD_NOT_ALLOWED, ["challenge"]),
        ("hmac", Rejection.SIGNATURE_MISMATCH, ["hmac"]),
        ("github", Rejection.SIGNATURE_MISMATCH, []),
        ("github", Rejection.SIGNATURE_MALFORMED, []),
    ],
)
def test_last_rejection_names_only_the_options_that_apply(provider, cause, options):
    shown = last_rejection(rejection_problem(cause, PROVIDERS[provider]), replace(SOURCE, provider=provider), EPOCH)
    assert (shown.cause, [name for name in ("challenge", "hmac") if name in shown.detail]) == (cause, options)
