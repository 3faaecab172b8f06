"""Which scripts count as having a secret."""

import pytest

from relay.domain.transformations.script import Script
from relay.domain.transformations.secrets import has_secrets
from tests.support.scripts import handler


@pytest.mark.parametrize(
    "statements",
    [
        "webhook.headers.a = 'Bearer sesame'",
        'webhook.headers["X-Api-Key"] = "open-sesame"',
        "webhook.headers = {'X-Signature': 'open-sesame'}",
        "const password = `open sesame`",
        "webhook.url += '?token=sesame'",
        "webhook.url += '/4f9a1c77e2'",
        "webhook.payload.a = ['it\\'s', btoa('acme:4f9a1c77e2')]",
    ],
)
def test_credential_in_a_string_is_a_secret(statements):
    assert has_secrets(Script(handler(statements)))


@pytest.mark.parametrize(
    "statements",
    [
        "webhook.payload = Object.assign({keys: Object.keys(webhook.payload)}, {text: 'An invoice was paid'})",
        "webhook.headers['X-Acme-Event-Type'] = webhook.eventType",
        "webhook.headers = {'Content-Type': 'application/json', 'Idempotency-Key': `evt-${webhook.payload.id}`}",
        "webhook.headers.Authorization = 'Bearer ' + webhook.payload.token",
        "webhook.url += `?format=compact&key=${webhook.payload.id}`",
        "if (webhook.payload.key === 'invoice.paid') webhook.cancel = true // It's paid",
    ],
)
def test_ordinary_code_has_no_secret(statements):
    assert not has_secrets(Script(handler(statements)))
    assert has_secrets(Script(handler(statements), {"a": "b"}))
