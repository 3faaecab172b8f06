"""The providers that a source can have. To support another vendor, add one declaration to the `catalog` module.

`Provider` explains the fields. `checked_against` names the reference for the scheme, and `retries` describes
the vendor's own retries. `types` and `ids` say where a request carries the event's type and ID: the first entry
that is present is used. An entry of `types` can have several parts, separated by spaces. Each part is a header, a body
field or a literal word.
"""

# ruff: noqa: S106 - these strings describe secrets

import re
from collections.abc import Mapping
from math import inf

from relay.domain.vendors import handshakes
from relay.domain.vendors.catalog import BASIC, CATALOG, STANDARD
from relay.domain.vendors.outcomes import Reply
from relay.domain.vendors.provider import Provider
from relay.domain.vendors.samples import Sample
from relay.domain.vendors.signatures.keys import (
    MAX_STRIPE_SECRETS,
    accepts_stripe_secrets,
    load_public_key,
    stripe_secrets,
)
from relay.domain.vendors.signatures.passwords import ApiKey, PlainSecret
from relay.domain.vendors.signatures.schemes import RETRY_TOLERANCE_SECONDS, Hmac, standard_webhooks
from relay.domain.vendors.signatures.special_schemes import Ecdsa, TwilioHmac
from relay.domain.vendors.signatures.timestamps import MILLISECONDS

__all__ = ["PROVIDERS", "Provider"]

_HUB_SIGNATURE = Hmac("x-hub-signature-256", prefix="sha256=")
_HUB_SHA1 = Hmac("x-hub-signature", algorithm="sha1", prefix="sha1=")


def _gitlab_headers(kind: str) -> Mapping[str, str]:
    name = {"build": "job", "work_item": "issue"}.get(kind, kind)
    return {"x-gitlab-event": f"{name.replace('_', ' ').title()} Hook"}


def _stripe_thin_body(event_type: str) -> str | None:
    """Return a Stripe "thin event" if the type starts with an API version, or else None.

    A thin event names its object instead of containing it.
    """
    version, _, name = event_type.partition(".")
    if version not in ("v1", "v2"):
        return None
    # For example, the resource of "v2.core.account[identity].updated" is "core.account".
    resource = (name.rpartition(".")[0] or name).partition("[")[0]
    if version == "v1":
        resource = resource.removeprefix("customer.")
    object_type = resource if version == "v1" else f"v2.{resource}"
    url = f"/{version}/{resource.replace('.', '/')}s/test_$hex"
    return (
        '{"id":"evt_test_$hex","object":"v2.core.event","created":"$time","livemode":false,"context":null,'
        f'"reason":null,"related_object":{{"id":"test_$hex","type":"{object_type}","url":"{url}"}}}}'
    )


_DECLARATIONS = (
    Provider(
        name="stripe",
        title="Stripe",
        checked_against="Library",
        retries="For 3 days",
        retries_for_hours=True,
        url_help="In Stripe's Workbench > Webhooks, paste the URL into your destination. A new one has a new secret.",
        secret_name="signing secret",
        secret_help="Stripe shows the signing secret on the destination's page after you save the URL.",
        secret_format=f"one line that starts with whsec_, or up to {MAX_STRIPE_SECRETS} such secrets joined by commas",
        accepts_secret=accepts_stripe_secrets,
        split_secret=stripe_secrets,
        schemes=(
            Hmac("stripe-signature", "{timestamp}.{body}", prefix="v1=", timestamp_prefix="t=", lists_signatures=True),
        ),
        types=("body:type",),
        ids=("body:id",),
        version_field="api_version",
        customer_place="body:data.object.customer",
        customer_exceptions=(
            (r"customer\.\w+", "body:data.object.id"),
            (r"v1\.customer\.\w+", "body:related_object.id"),
            (".*", "body:data.previous_attributes.customer"),  # Such as a detached payment method.
        ),
        has_unique_bodies=True,
        sample=Sample(
            "customer.created",
            '{"id":"evt_test_$hex","object":"event","api_version":null,"created":$seconds,"livemode":false,'
            '"pending_webhooks":1,"request":{"id":null,"idempotency_key":null},'
            '"data":{"object":{"id":"test_$hex","object":"$resource","metadata":{}}}}',
            other_body=_stripe_thin_body,
            # For example, "v2.core.account_identity_.updated" becomes "v2.core.account[identity].updated".
            spell_type=lambda name: re.sub(r"^(v2\.[a-z_.]*?[a-z])_([a-z_.]+)_\.", r"\1[\2].", name),
        ),
    ),
    Provider(
        name="github",
        title="GitHub",
        checked_against="Library",
        retries="No",
        never_retries=True,
        recovery_help="Redeliver the events within three days. The webhook's Recent Deliveries lists them.",
        url_help="In GitHub, open Settings > Webhooks, paste the URL as the payload URL, and choose application/json.",
        secret_name="webhook secret",
        secret_help="Choose a random secret, and enter it in both Relay and GitHub's Secret field.",
        schemes=(_HUB_SIGNATURE,),
        also_signs=(_HUB_SHA1,),
        types=("header:x-github-event body:action", "header:x-github-event"),
        ids=("header:x-github-delivery",),
        hook_header="x-github-hook-id",
        forward_headers=(
            "x-github-enterprise-host",
            "x-github-hook-id",
            "x-github-hook-installation-target-id",
            "x-github-hook-installation-target-type",
            "x-github-event",
        ),
        documented_headers=("X-GitHub-Hook-ID", "X-GitHub-Hook-Installation-Target-ID"),
        sample=Sample(
            "ping",
            '{"zen":"This is a test.","hook_id":1,"repository":{"id":1,"name":"test","full_name":"example/test"},'
            '"sender":{"id":1,"login":"example"}}',
            lambda _: {"x-github-hook-id": "1", "user-agent": "GitHub-Hookshot/test"},
        ),
    ),
    Provider(
        name="gitlab",
        title="GitLab",
        checked_against="Source code",
        retries="No. GitLab.com suspends a webhook after 4 failures.",
        never_retries=True,
        recovery_help=(
            "Check that the webhook is still enabled, and resend from its Recent events within two days. "
            "If it was disabled, read that period's changes from GitLab's API."
        ),
        url_help="In your GitLab project or group, open Settings > Webhooks, edit or add a webhook, and paste the URL.",
        secret_name="signing token or secret token",
        secret_help="Generate a signing token in the webhook's form. Before GitLab 19, choose a secret token there.",
        schemes=(standard_webhooks("webhook"), PlainSecret("x-gitlab-token")),
        types=("body:object_kind", "body:event_name", "header:x-gitlab-event"),
        # X-Gitlab-Event-UUID is not an ID: events that trigger one another share it.
        ids=("header:webhook-id", "header:idempotency-key"),
        forward_headers=("x-gitlab-event", "x-gitlab-instance"),
        documented_headers=("X-Gitlab-Event-UUID", "X-Gitlab-Webhook-UUID"),
        sample=Sample("push", '{"project":{"id":1,"name":"test"},"commits":[]}', _gitlab_headers),
    ),
    Provider(
        name="shopify",
        title="Shopify",
        checked_against="Library",
        retries="8 times in 4 hours",
        recovery_help="Check the subscription, which it may then delete. Read that period's changes from its API.",
        retries_for_hours=True,
        url_help="In Shopify, paste the URL under Settings > Notifications > Webhooks, or in your app's subscription.",
        secret_name="signing secret",
        secret_help="A store shows the secret below its list of webhooks. An app uses its client secret.",
        schemes=(
            Hmac("x-shopify-hmac-sha256", encoding="base64", comes_with="x-shopify-topic"),
            Hmac("shopify-hmac-sha256", encoding="base64", comes_with="shopify-topic"),
        ),
        types=("header:x-shopify-topic", "header:shopify-topic header:shopify-action", "header:shopify-topic"),
        ids=("header:x-shopify-webhook-id", "header:shopify-webhook-id"),
        customer_place="body:customer.id",
        customer_exceptions=((r"customers(_marketing_consent)?/\w+", "body:id"), (".*", "body:customer_id")),
        forward_headers=(
            *(
                f"{brand}-{name}"
                for brand in ("x-shopify", "shopify")
                for name in ("shop-domain", "test", "topic", "api-version", "event-id", "triggered-at")
            ),
            "x-shopify-name",
            "shopify-action",
            "shopify-handle",
            "shopify-resource-id",
        ),
        documented_headers=("X-Shopify-API-Version",),
        sample=Sample(
            "products/create",
            '{"id":0,"created_at":"$time"}',
            lambda _: {
                "x-shopify-shop-domain": "example.myshopify.com",
                "x-shopify-api-version": "unstable",
                "x-shopify-test": "true",
            },
        ),
    ),
    Provider(
        name="slack",
        title="Slack",
        checked_against="Library",
        retries="3 times in about 6 minutes, and only events",
        url_help="Once the secret is set, paste the URL as the request URL in your Slack app's Event Subscriptions.",
        reply_help=(
            "Your handler's reply to a slash command does not reach Slack, so post it to the response_url. "
            "Modals that return errors cannot go through Relay."
        ),
        secret_name="signing secret",
        secret_help="Copy the signing secret from your Slack app's Basic Information page.",
        schemes=(
            Hmac(
                "x-slack-signature", "v0:{timestamp}:{body}", prefix="v0=", timestamp_header="x-slack-request-timestamp"
            ),
        ),
        types=("body:event.type", "body:type", "command body:command"),
        # Slack retries only the Events API. Commands and interactions have no ID and need none.
        ids=("body:event_id",),
        unsigned_handshake=handshakes.slack_certificate_check,
        signed_handshake=handshakes.slack_url_verification,
        documented_headers=("X-Slack-Retry-Num", "X-Slack-Retry-Reason"),
        sample=Sample(
            "app_mention",
            '{"type":"event_callback","team_id":"T0","api_app_id":"A0","event_id":"Ev$hex","event_time":$seconds,'
            '"event":{"user":"U0","channel":"C0","text":"This is a test.","ts":"$seconds.000000"}}',
        ),
    ),
    Provider(
        name="twilio",
        title="Twilio",
        checked_against="Library",
        retries="For at most 15 seconds, and after a 503 only if you append `#rc=5&rp=all` to the URL",
        recovery_help="Read that period's messages and their statuses from Twilio's Messages API.",
        url_help=(
            "In the Twilio Console, paste the URL as a messaging webhook or status callback, with HTTP POST. "
            "Append #rc=5&rp=all to it, so that Twilio retries."
        ),
        reply_help=(
            "Your handler's TwiML reply to an SMS does not reach Twilio, so send it with Twilio's Messages API. "
            "Voice calls cannot go through Relay."
        ),
        secret_name="auth token",
        secret_help="Copy the account's primary auth token from the Twilio Console, or the webhook's shared key.",
        schemes=(TwilioHmac("x-twilio-signature"),),
        ids=("header:i-twilio-idempotency-token",),
        success=Reply(b"<Response/>", "text/xml"),
        sample=Sample(
            None,
            '{"MessageSid":"SM$hex","AccountSid":"AC$hex","From":"+15555550100","To":"+15555550101",'
            '"Body":"This is a test.","NumMedia":"0"}',
            is_form=True,
        ),
    ),
    Provider(
        name="zoom",
        title="Zoom",
        checked_against="Library",
        retries="After 5, 20 and 60 minutes",
        url_help="Once the secret is set, paste the URL in your Zoom app's event subscription, and validate it.",
        secret_name="secret token",
        secret_help="Copy the secret token from your Zoom app's Features > Access page.",
        schemes=(
            Hmac(
                "x-zm-signature",
                "v0:{timestamp}:{body}",
                prefix="v0=",
                timestamp_header="x-zm-request-timestamp",
                # Zoom does not say that a retry gets a new timestamp.
                tolerance_seconds=inf,
            ),
        ),
        types=("body:event",),
        has_unique_bodies=True,
        signed_handshake=handshakes.zoom_url_validation,
        sample=Sample("meeting.started", '{"event_ts":${seconds}000,"payload":{"account_id":"test","object":{}}}'),
    ),
    Provider(
        name="meta",
        title="Meta",
        checked_against="Documentation",
        retries="For 36 hours. Messenger and Instagram messages: for 1 hour. WhatsApp: for 7 days.",
        recovery_help="Check the subscription, because it unsubscribes an app from messages after that hour.",
        retries_for_hours=True,
        url_help="In your Meta app, open Webhooks, paste the URL as the callback URL, and enter the verify token.",
        secret_name="app secret",
        secret_help="Copy the app secret from App settings > Basic in Meta's App Dashboard.",
        schemes=(_HUB_SIGNATURE,),
        also_signs=(_HUB_SHA1,),
        types=("body:object",),
        has_unique_bodies=True,
        unsigned_handshake=handshakes.meta_subscription,
        uses_verify_token=True,
        sample=Sample("page", '{"entry":[{"id":"0","time":$seconds,"changes":[],"messaging":[]}]}'),
    ),
    Provider(
        name="paddle",
        title="Paddle",
        checked_against="Library",
        retries="60 times in 3 days",
        retries_for_hours=True,
        url_help="In Paddle, open Developer tools > Notifications, edit or add a destination, and paste the URL.",
        secret_name="secret key",
        secret_help="Save the destination in Paddle, then edit it to copy its secret key.",
        schemes=(Hmac("paddle-signature", "{timestamp}:{body}", prefix="h1=", timestamp_prefix="ts=", joiner=";"),),
        customer_place="body:data.customer_id",
        customer_exceptions=((r"customer\.\w+", "body:data.id"),),
        types=("body:event_type",),
        ids=("body:event_id",),
        has_unique_bodies=True,
        sample=Sample(
            "customer.created",
            '{"event_id":"evt_$hex","notification_id":"ntf_$hex","occurred_at":"$time","data":{"id":"ctm_test",'
            '"email":"test@example.com","marketing_consent":false,"status":"active","locale":"en","created_at":"$time",'
            '"updated_at":"$time"}}',
        ),
    ),
    Provider(
        name="linear",
        title="Linear",
        checked_against="Library",
        retries="After 1 minute, 1 hour and 6 hours",
        retries_for_hours=True,
        url_help="In Linear, open Settings > API, edit or add a webhook, and paste the URL.",
        secret_name="signing secret",
        secret_help="Copy the signing secret from the webhook's page in Linear.",
        schemes=(
            Hmac(
                "linear-signature",
                timestamp_header="linear-timestamp",
                timestamp_example=MILLISECONDS,
                timestamp_field="webhookTimestamp",
                tolerance_seconds=RETRY_TOLERANCE_SECONDS,
            ),
        ),
        types=("body:type body:action", "body:type"),
        ids=("header:linear-delivery",),
        has_unique_bodies=True,
        documented_headers=("Linear-Event",),
        sample=Sample(
            "Issue.create",
            '{"createdAt":"$time","data":{"id":"$id"}}',
            lambda name: {"linear-event": name.partition(".")[0]},
        ),
    ),
    Provider(
        name="sendgrid",
        title="SendGrid",
        checked_against="Library",
        retries="For 24 hours",
        retries_for_hours=True,
        url_help="In SendGrid, open Settings > Mail Settings > Event Webhooks, and paste the URL as the post URL.",
        secret_name="verification key",
        secret_help="Turn on Signed Event Webhook and save, then edit the webhook to copy its verification key.",
        secret_format="an ECDSA P-256 public key in base64 or PEM",
        accepts_secret=load_public_key,
        schemes=(Ecdsa("x-twilio-email-event-webhook-signature", "x-twilio-email-event-webhook-timestamp"),),
        # A body is a batch of mixed events, so no element's type or ID describes it.
        has_unique_bodies=True,
        sample=Sample(
            None, '[{"email":"test@example.com","event":"processed","sg_event_id":"$hex","timestamp":$seconds}]'
        ),
    ),
    *CATALOG,
    STANDARD,
    Provider(
        name="hmac",  # Each source describes its own scheme, in its `hmac` option.
        title="Custom HMAC",
        url_help="Paste the URL in the vendor's webhook settings.",
        secret_name="signing secret",
        secret_help="Copy the signing secret from the vendor's webhook settings.",
        types=("body:type",),
        ids=("header:idempotency-key",),
    ),
    BASIC,
    Provider(
        name="api_key",
        title="API key",
        url_help="Paste the URL in the vendor's webhook settings, and add the header that holds the key.",
        secret_name="API key",
        secret_help="Choose a random key, and enter it in both Relay and the vendor's webhook settings.",
        schemes=(ApiKey("x-api-key"), ApiKey("authorization")),
        types=("body:type",),
        ids=("header:idempotency-key",),
    ),
    Provider(
        name="token",
        title="Secret URL",
        url_help=(
            "Paste the URL in the vendor's webhook settings. Keep it private: anyone who has it can send events. "
            "If your handler checks a token header, first add it to the source's forwarded headers, or Relay drops it."
        ),
        secret_name=None,
        types=("body:type",),
        ids=("header:idempotency-key",),
    ),
)

PROVIDERS: Mapping[str, Provider] = {provider.name: provider for provider in _DECLARATIONS}
