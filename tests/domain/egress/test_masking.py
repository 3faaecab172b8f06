import random
import string

import pytest

from relay.domain.egress.export_masking import mask_for_export, mask_path
from relay.domain.egress.masking import (
    looks_random,
    mask_echoes,
    mask_endpoint_url,
    mask_error,
    mask_tokens,
    mask_url,
    url_credentials,
)

ORIGIN = "https://a1b2c3d4e5.example.com:8443"
GUID = "3f2b8c1e-7a4d-4e9b-b6c5-0d1e2f3a4b5c"
MASKED = {
    "/hooks/k4n8x2q9wz7rb5tm3jd6yc1fhs": "/hooks/***",
    "/hooks/catch/1234567/bq3xzk/": "/hooks/catch/1234567/***/",
    f"/webhookb2/{GUID}@{GUID}/IncomingWebhook/0a1b2c3d4e5f60718293a4b5c6d7e8f9/{GUID}": (
        "/webhookb2/***/IncomingWebhook/***/***"
    ),
    "/trigger/order_paid/with/key/dXk3-Zq9_LmT2vBw8RcYp0": "/trigger/order_paid/with/key/***",
    "/services/T0123/B0456/shortone": "/services/T0123/B0456/***",
    "/api/webhooks/123456789012345678/anything/slack": "/api/webhooks/123456789012345678/***/slack",
    "/bot12345:anything/sendMessage": "/bot12345:***/sendMessage",
    "/in/sk_live_4eC39HqLyjWDarjtT1zdp7dc/orders": "/in/***/orders",
    "/in/dG9rZW4%2BdG9rZW4x%3D": "/in/***",
    "/in/ab12-cd34-ef56-gh78/abcdefabcdefabcdefab": "/in/***/***",
    "/in/48151623421234": "/in/***",
    "/in;token=9f8e7d6c5b4a": "/***",
    "/in?key=1&bare&empty=&dG9rZW4xMjM0NTY3OA==": "/in?key=***&***&empty=***&***",
    "/in?": "/in?",
}
ORDINARY = (
    "/api/v2beta1/customers/1234567/payment_intent_succeeded",
    "/stripe-webhook-handler-v2/us-east-1/2024-01-15/index.php",
    "/handleOrderCreatedV2/onPRMerged/oauth2callback/k8s/xmlrpc/healthcheck/sha256sum",
    "/processincomingwebhooks/Zahlungsbestaetigung/internationalization/customer12345",
    "/%E6%B3%A8%E6%96%87/my%20hook",
)


@pytest.mark.parametrize(("path", "masked"), [*MASKED.items(), *zip(ORDINARY, ORDINARY, strict=True)])
def test_only_credentials_are_masked(path, masked):
    assert mask_url(ORIGIN + path) == ORIGIN + masked
    assert mask_url(ORIGIN + masked) == ORIGIN + masked


def test_hidden_values_are_listed():
    assert set(url_credentials(f"{ORIGIN}/in/{GUID}?key=a%2Fb&empty=&old=***")) == {GUID, "a%2Fb"}


def test_echoed_token_is_masked():
    assert mask_echoes(f"Cannot POST /in/{GUID}", f"{ORIGIN}/in/{GUID}") == "Cannot POST /in/***"


@pytest.mark.parametrize("length", [20, 26, 43])
@pytest.mark.parametrize(
    "alphabet",
    [
        string.hexdigits[:16],
        string.ascii_lowercase + string.digits,
        string.ascii_letters,
        string.ascii_letters + string.digits + "-_",
    ],
    ids=["hex", "base36", "letters", "base64url"],
)
def test_generated_tokens_are_recognized(alphabet, length):
    generator = random.Random(1)
    tokens = ["".join(generator.choices(alphabet, k=length)) for _ in range(500)]
    assert len([token for token in tokens if not looks_random(token)]) <= (5 if length == 20 else 0)


@pytest.mark.parametrize(
    ("path", "masked"),
    [
        ("triggers/T1/2/sesame", "triggers/T1/2/***"),
        ("workflows/T1/A2/3/4/", "workflows/T1/A2/3/***/"),
        ("triggers/T1/sesame/more", "triggers/T1/***/***"),
    ],
)
def test_slack_webhook_shows_only_its_kind_and_ids(path, masked):
    assert mask_endpoint_url(f"https://hooks.slack.com/{path}") == f"https://hooks.slack.com/{masked}"


def test_chat_url_has_no_credentials():
    url = "slack://T01A2B3C4D5/B06E7F8G9H0?thread_id=1712345678.000100"
    assert mask_endpoint_url(url) == mask_tokens(url) == mask_echoes(url, url) == url


@pytest.mark.parametrize(
    ("text", "url", "masked"),
    [
        (None, None, None),
        (f"404: Cannot POST /in/{GUID}.", None, "404: Cannot POST /in/***."),
        (f'404: {{"url":"{ORIGIN}/hooks/catch/1/abc123"}}', None, f'404: {{"url":"{ORIGIN}/hooks/catch/1/***"}}'),
        (f"404: no hook {GUID}", f"{ORIGIN}/in/{GUID}", "404: no hook ***"),
        ("415: send application/json to /v2/orders", None, "415: send application/json to /v2/orders"),
    ],
)
def test_tokens_in_stored_errors_are_masked(text, url, masked):
    assert mask_error(text, url) == masked


def test_masking_only_tokens_keeps_ordinary_query_values():
    assert mask_tokens(f"{ORIGIN}/in/{GUID}?v=2&key={GUID}") == f"{ORIGIN}/in/***?v=2&key=***"


@pytest.mark.parametrize(
    ("path", "exported"),
    [
        ("/", "/"),
        ("/api/v1/webhooks/", "/api/v1/webhooks/"),
        ("/hooks?a=b", "/hooks?a=***"),
        ("/sesame", "/***"),
        ("/hooks/correct-horse/events?a=b", "/hooks/***"),
        ("/hooks-sesame", "/***"),
        ("/hooks;sesame", "/***"),
        ("/api//v123456", "/api//***"),
    ],
)
def test_masked_path_keeps_only_its_conventional_start(path, exported):
    assert mask_path(f"https://example.com{path}") == f"https://example.com{exported}"


@pytest.mark.parametrize(
    "address",
    [
        "example.com",
        "example.com/webhooks/stripe",
        "example.com/api/webhook/clerk",
        "example.com/api/v2/integrations/github-app/events/",
        "example.com/.netlify/functions/orderCreated",
        "example.com/wp-json/wc/v3/hook.php",
        "example.com/realms/acme/protocol/openid-connect/token",
        "example.com/monkey/2026-01-01/42",
        "example.com/v1beta1/auth0/s3/b2b-orders/office365/ordersV2/graphql/healthchecks/password-reset",
        "remake.com/slack.com",
        "[::1]:3000/billing",
    ],
)
def test_export_keeps_an_ordinary_path(address):
    assert mask_for_export(f"https://{address}") == f"https://{address}"


@pytest.mark.parametrize(("rest", "exported"), [("/billing/in?a=b", "/***"), ("?a=b&c=d", "?a=***&c=***")])
def test_export_keeps_the_released_variables_of_a_url_with_a_query(rest, exported):
    assert mask_for_export(f"https://example.com/hooks{rest}") == f"https://example.com/hooks{exported}"


@pytest.mark.parametrize(
    ("start", "rest"),
    [
        ("example.com/hooks", f"billing/{GUID}/in?a=b"),
        ("example.com/hooks", "secret/sesame"),
        ("example.com", "hooks;access_token=sesame"),
        ("proxy.example.com/services", "T1/B2/sesame"),
        ("hooks.slack.com", "triggers/T1/2/sesame"),
        ("hooks.zapier.com/hooks", "standard/1/abc"),
        ("NTFY.sh.:443", "my-alerts"),
        ("hook.eu1.make.com", "sesame"),
        ("n8n.example.com/webhook", "orders"),
        ("example.com:8123/api/webhook", "open-garage"),
        ("example.com/api/webhook", "open_garage"),
        ("ha.example.com/api/webhook", "garage"),
        ("me.duckdns.org/api/webhook", "garage"),
        ("my-n8n.example.com/webhook", "orders"),
        ("example.com:5678/webhook", "orders"),
        ("push.ntfy.example.com", "alerts"),
        ("acme.cloud.mattermost.com/hooks", "sesame"),
        ("maker.ifttt.com", "trigger/door/with/key/sesame"),
        ("acme.webhook.office.com", "webhookb2/sesame"),
        ("example.com/api", "push/sesame"),
        *(
            ("example.com/hooks", token)
            for token in ("s3cret", "abc123", "48151623", "xkvbtwap", "my-secret-path", "token-sesame", "ada:sesame")
        ),
    ],
)
def test_export_masks_a_path_with_a_token(start, rest):
    assert mask_for_export(f"https://{start}/{rest}") == f"https://{start}/***"
