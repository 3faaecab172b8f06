"""Declare the vendors that need little more than a signature scheme and the location of each event's type and ID.

`Provider` explains all the fields. The common ones are:

- `checked_against`: the reference for the signature scheme, such as the vendor's library.
- `retries`: the vendor's own retry policy. Only `retries_for_hours` stops the notice after a short outage.
- `types` and `ids`: where to find an event's type and ID. The first entry that is present is used. `ids` is set only if
  the value is known to differ between events, because events with the same ID are treated as duplicates.
- `has_unique_bodies`: two events never have the same body, so the body's hash can replace a missing ID.

The first two arguments of `Hmac` are the signature's header and a template of the signed text.
"""

# ruff: noqa: S106, S107, ANN401 - the strings describe secrets, and the keywords are the fields of a Provider

from collections.abc import Mapping
from dataclasses import replace
from typing import Any
from unicodedata import normalize

from relay.domain.vendors import handshakes
from relay.domain.vendors.outcomes import Reply
from relay.domain.vendors.provider import Provider
from relay.domain.vendors.samples import Sample
from relay.domain.vendors.signatures.keys import KEY_ENCODINGS, load_ed25519_key, standard_key
from relay.domain.vendors.signatures.passwords import ApiKey, BasicAuthentication
from relay.domain.vendors.signatures.schemes import ED25519, RETRY_TOLERANCE_SECONDS, Hmac, Scheme, standard_webhooks
from relay.domain.vendors.signatures.special_schemes import HubSpotHmac, XHmac
from relay.domain.vendors.signatures.timestamps import MILLISECONDS, RFC_3339

STANDARD = Provider(
    name="standard",
    title="Standard Webhooks",
    checked_against="Library",
    url_help="Paste the URL as the endpoint URL at any vendor that uses Standard Webhooks or Svix.",
    secret_name="signing secret",
    secret_help="Copy the signing secret from the endpoint's page at the vendor.",
    secret_format="whsec_ followed by base64, or an Ed25519 public key as whpk_KEY.ENDPOINT_ID (whpk_KEY for v1a)",
    accepts_secret=lambda text: standard_key(text) or load_ed25519_key(text),
    schemes=(standard_webhooks("webhook"), standard_webhooks("svix")),
    types=("body:type",),
    ids=("header:webhook-id", "header:svix-id"),
    unsigned_handshake=handshakes.standard_challenge,
)

BASIC = Provider(
    name="basic",
    title="Basic authentication",
    url_help="Paste the URL in the vendor's webhook settings, and enter the user name and password there.",
    secret_name="user name and password",
    secret_help="Choose a user name and a random password, and join them with a colon.",
    secret_format="joined by a colon, as in user:password",
    accepts_secret=lambda text: ":" in text and text.isprintable(),
    schemes=(BasicAuthentication("authorization"),),
    types=("body:type",),
    ids=("header:idempotency-key",),
)

_NO_CONTENT = Reply(headers=(("content-type", "application/json"),), status=204)
"""The response to Discord, which requires a content type even without a body."""


def _vendor(title: str, *schemes: Scheme, secret_name: str = "signing secret", **fields: Any) -> Provider:
    """Declare a vendor. Its name is its title in lowercase."""
    defaults: dict[str, Any] = {
        "checked_against": "Library",
        "url_help": f"Paste the URL in the webhook settings at {title}.",
        "secret_help": f"Use the same {secret_name} as in the webhook settings at {title}.",
    }
    return Provider(name=title.lower(), title=title, secret_name=secret_name, schemes=schemes, **defaults | fields)


def _like(generic: Provider, title: str, **fields: Any) -> Provider:
    """Declare a vendor that follows a generic provider."""
    url_help = f"Paste the URL in the webhook settings at {title}."
    return replace(generic, name=title.lower(), title=title, url_help=url_help, **fields)


def _timestamped(header: str, prefix: str = "v1=", **fields: Any) -> Hmac:
    """Return a scheme in Stripe's style, whose header looks like `t=1700000000,v1=<signature>`."""
    return Hmac(header, "{timestamp}.{body}", prefix=prefix, timestamp_prefix="t=", **fields)


def _woocommerce_headers(topic: str) -> Mapping[str, str]:
    resource, _, event = topic.partition(".")
    fields = {"source": "https://example.com/", "resource": resource, "event": event, "id": "1"}
    return {f"x-wc-webhook-{name}": value for name, value in fields.items()}


CATALOG = (
    _like(
        BASIC,
        "Chargebee",
        checked_against="Library for the body, third parties for the authentication",
        retries="For about 3 days",
        retries_for_hours=True,
        types=("body:event_type",),
        ids=("body:id",),
        version_field="api_version",
        sample=Sample("customer_created", '{"object":"event","api_version":"v2","occurred_at":$seconds,"content":{}}'),
    ),
    _like(
        STANDARD,
        "Clerk",
        retries="For 28 hours",
        retries_for_hours=True,
        sample=Sample("user.created", '{"object":"event","timestamp":${seconds}000,"data":{"id":"user_test"}}'),
    ),
    _vendor(
        "Discord",
        Hmac(
            "x-signature-ed25519",
            "{timestamp}{body}",
            ED25519,
            timestamp_header="x-signature-timestamp",
            tolerance_seconds=RETRY_TOLERANCE_SECONDS,
            key=KEY_ENCODINGS["hex"],
        ),
        secret_name="public key",
        url_help="Once the public key is set, paste the URL on your Discord app's Webhooks page.",
        retries="For 10 minutes",
        types=("body:event.type",),
        has_unique_bodies=True,
        # Type 0 is a ping, with which Discord tests the URL.
        signed_handshake=lambda request, _: _NO_CONTENT if request.field("type") == "0" else None,
        tests_verification=True,
        success=_NO_CONTENT,
        sample=Sample(
            "APPLICATION_AUTHORIZED",
            '{"version":1,"application_id":"1","type":1,"event":{"timestamp":"$time","data":{}}}',
        ),
    ),
    _vendor(
        "Docusign",
        # Each of an account's keys has its own header.
        *(Hmac(f"x-docusign-signature-{number}", encoding="base64") for number in range(1, 5)),
        secret_name="HMAC key",
        url_help=(
            "Paste the URL in your Docusign Connect configuration. "
            "Turn on Require Acknowledgement, so that Docusign retries."
        ),
        retries="Only if you turn on Require Acknowledgement",
        checked_against="Documentation",
        recovery_help="Republish that period's envelopes in Docusign Connect.",
        types=("body:event",),
        documented_headers=tuple(f"X-DocuSign-Signature-{number}" for number in range(1, 5)),
        sample=Sample("envelope-sent", '{"apiVersion":"v2.1","generatedDateTime":"$time","data":{}}'),
    ),
    _vendor(
        "EasyPost",
        Hmac("x-hmac-signature", prefix="hmac-sha256-hex=", key=lambda secret: normalize("NFKD", secret).encode()),
        retries="For 24 hours",
        retries_for_hours=True,
        types=("body:description",),
        ids=("body:id",),
        has_unique_bodies=True,
        sample=Sample("tracker.updated", '{"id":"evt_$hex","object":"Event","mode":"test","result":{}}'),
    ),
    _vendor(
        "ElevenLabs",
        # Its own library accepts a timestamp that is 30 minutes old.
        _timestamped("elevenlabs-signature", "v0=", tolerance_seconds=RETRY_TOLERANCE_SECONDS),
        url_help="Paste the URL in the webhook settings at ElevenLabs, and turn on the webhook's retries.",
        retries="Only `post_call_transcription` events, and only if you turn that on",
        recovery_help="Read that period's conversations or transcripts from the ElevenLabs API.",
        types=("body:type",),
        has_unique_bodies=True,
        documented_headers=("ElevenLabs-Signature",),
        sample=Sample("post_call_transcription", '{"event_timestamp":$seconds,"data":{}}'),
    ),
    _vendor(
        "GoCardless",
        Hmac("webhook-signature"),
        retries="8 times, for an unknown time. A retry has a new `meta.webhook_id`, so it can become a second event.",
        retries_with_new_id=True,
        spellings=("Webhook-Signature",),
        has_unique_bodies=True,
        sample=Sample(
            None,
            '{"events":[{"id":"EV$hex","created_at":"$time","resource_type":"payments","action":"created",'
            '"links":{"payment":"PM_TEST"},"details":{},"metadata":{}}],"meta":{"webhook_id":"WB$hex"}}',
        ),
    ),
    _vendor(
        "HubSpot",
        HubSpotHmac(
            "x-hubspot-signature-v3",
            "POST{url}{body}{timestamp}",
            encoding="base64",
            timestamp_header="x-hubspot-request-timestamp",
            timestamp_example=MILLISECONDS,
        ),
        secret_name="client secret",
        secret_help="Copy the client secret of your HubSpot app.",
        retries="10 times in 24 hours",
        retries_for_hours=True,
        checked_against="Test vector",
        documented_headers=("X-HubSpot-Signature", "X-HubSpot-Signature-v3", "X-HubSpot-Signature-Version"),
        sample=Sample(
            None, '[{"eventId":$seconds,"subscriptionType":"contact.creation","objectId":0,"occurredAt":${seconds}000}]'
        ),
    ),
    _vendor(
        "LINE",
        Hmac("x-line-signature", encoding="base64"),
        secret_name="channel secret",
        url_help=(
            "In the LINE Developers Console, paste the URL on your channel's Messaging API tab. "
            "Turn on Webhook redelivery, so that LINE retries."
        ),
        retries="Only if you turn on Webhook redelivery",
        recovery_help="Without Webhook redelivery, only your users can send their messages again.",
        documented_headers=("x-line-signature",),
        sample=Sample(None, '{"destination":"U$hex","events":[]}'),
    ),
    _like(
        STANDARD,
        "Lithic",
        types=("body:event_type",),
        sample=Sample("card.created", '{"card_token":"$id"}'),
    ),
    _vendor(
        "Mux",
        _timestamped("mux-signature", lists_signatures=True),
        retries="For 24 hours",
        retries_for_hours=True,
        types=("body:type",),
        ids=("body:id",),
        sample=Sample("video.asset.created", '{"created_at":"$time","object":{"type":"asset","id":"test"},"data":{}}'),
    ),
    _vendor(
        "Okta",
        ApiKey("authorization"),
        secret_name="authentication secret",
        url_help="In Okta, create an event hook with the URL, and use Authorization as its authentication field.",
        checked_against="Documentation",
        retries="Only once, and not after a 4xx",
        ids=("body:eventId",),
        challenge="header:x-okta-verification-challenge",
        challenge_response="json:verification",
        sample=Sample(None, '{"eventType":"com.okta.event_hook","eventTime":"$time","data":{"events":[]}}'),
    ),
    _like(
        STANDARD,
        "OpenAI",
        checked_against="Test vector",
        retries="For 3 days",
        retries_for_hours=True,
        sample=Sample(
            "response.completed", '{"id":"evt_$hex","object":"event","created_at":$seconds,"data":{"id":"resp_test"}}'
        ),
    ),
    _vendor(
        "PagerDuty",
        Hmac("x-pagerduty-signature", prefix="v1=", lists_signatures=True),
        retries="For 48 hours, but not after a 4xx other than 429",
        retries_for_hours=True,
        types=("body:event.event_type",),
        ids=("body:event.id",),
        documented_headers=("X-PagerDuty-Signature",),
        sample=Sample("pagey.ping", '{"event":{"resource_type":"pagey","occurred_at":"$time","data":{}}}'),
    ),
    _like(
        BASIC,
        "Postmark",
        checked_against="Documentation",
        retries="For about 10 hours for inbound email and bounces, but for about 20 minutes for other events",
        types=("body:RecordType", "inbound"),
        former_types=("body:RecordType",),
        ids=(*BASIC.ids, "header:x-pm-webhook-trace-id"),
        documented_headers=("X-PM-Webhook-Trace-Id",),
        sample=Sample("Delivery", '{"MessageID":"$id","Recipient":"test@example.com","DeliveredAt":"$time"}'),
    ),
    _vendor(
        "Razorpay",
        Hmac("x-razorpay-signature"),
        retries="For 24 hours",
        retries_for_hours=True,
        types=("body:event",),
        ids=("header:x-razorpay-event-id",),
        documented_headers=("x-razorpay-event-id",),
        sample=Sample("payment.authorized", '{"entity":"event","contains":[],"payload":{},"created_at":$seconds}'),
    ),
    _like(
        STANDARD,
        "Replicate",
        retries="Only the final status, for about a minute",
        types=("body:status",),
        sample=Sample("starting", '{"id":"$hex","created_at":"$time","input":{},"output":null}'),
    ),
    _like(
        STANDARD,
        "Resend",
        retries="For 28 hours",
        retries_for_hours=True,
        sample=Sample("email.sent", '{"created_at":"$time","data":{"email_id":"$id"}}'),
    ),
    _vendor(
        "Segment",
        Hmac("x-signature", algorithm="sha1"),
        secret_name="shared secret",
        retries="For 4 hours",
        retries_for_hours=True,
        checked_against="Source code",
        types=("body:type",),
        sample=Sample("track", '{"messageId":"$id","userId":"test","event":"Test","timestamp":"$time"}'),
    ),
    _vendor(
        "Sentry",
        Hmac("sentry-hook-signature"),
        secret_name="client secret",
        checked_against="Source code",
        retries="Only for published integrations. A retry has a new ID, so it can become a second event",
        retries_with_new_id=True,
        types=("header:sentry-hook-resource body:action", "header:sentry-hook-resource"),
        ids=("header:request-id",),
        spellings=("Request-ID",),
        forward_headers=("sentry-hook-resource",),
        sample=Sample("issue.created", '{"installation":{"uuid":"$id"},"actor":{},"data":{}}'),
    ),
    _vendor(
        "Square",
        Hmac("x-square-hmacsha256-signature", "{url}{body}", encoding="base64"),
        also_signs=(Hmac("x-square-signature", "{url}{body}", algorithm="sha1", encoding="base64"),),
        secret_name="signature key",
        retries="For 24 hours",
        retries_for_hours=True,
        checked_against="Test vector",
        types=("body:type",),
        ids=("body:event_id",),
        documented_headers=("x-square-hmacsha256-signature", "x-square-signature"),
        sample=Sample("customer.created", '{"merchant_id":"test","created_at":"$time","data":{"object":{}}}'),
    ),
    _vendor(
        "Tailscale",
        _timestamped("tailscale-webhook-signature"),
        checked_against="Sample code",
        retries="For 24 hours",
        retries_for_hours=True,
        has_unique_bodies=True,
        sample=Sample(
            None,
            '[{"timestamp":"$time","version":1,"type":"test","tailnet":"example.com","message":"This is a test."}]',
        ),
    ),
    _vendor(
        "Telnyx",
        Hmac(
            "telnyx-signature-ed25519",
            "{timestamp}|{body}",
            ED25519,
            encoding="base64",
            timestamp_header="telnyx-timestamp",
            key=KEY_ENCODINGS["base64"],
        ),
        secret_name="public key",
        secret_help="Copy your Telnyx account's public key.",
        retries="Twice for each URL, for messaging events",
        types=("body:data.event_type",),
        ids=("body:data.id",),
        documented_headers=("telnyx-signature-ed25519", "telnyx-timestamp"),
        sample=Sample("message.received", '{"data":{"record_type":"event","occurred_at":"$time","payload":{}}}'),
    ),
    _vendor(
        "Twitch",
        Hmac(
            "twitch-eventsub-message-signature",
            "{header:twitch-eventsub-message-id}{timestamp}{body}",
            prefix="sha256=",
            timestamp_header="twitch-eventsub-message-timestamp",
            timestamp_example=RFC_3339,
            tolerance_seconds=RETRY_TOLERANCE_SECONDS,
        ),
        url_help="Once the secret is set, create an EventSub subscription with the URL as its callback.",
        retries="For an unknown time",
        recovery_help="Check the subscription, which it ends after repeated failures.",
        checked_against="Source code",
        types=("header:twitch-eventsub-message-type header:twitch-eventsub-subscription-type",),
        ids=("header:twitch-eventsub-message-id",),
        signed_handshake=handshakes.twitch_callback_verification,
        sample=Sample(
            "notification.stream.online",
            '{"subscription":{"id":"$id","type":"$subtype","version":"1","status":"enabled","condition":{}},"event":{}}',
            lambda _: {"twitch-eventsub-subscription-version": "1"},
            kinds=("notification", "revocation"),
        ),
    ),
    _vendor(
        "WooCommerce",
        Hmac("x-wc-webhook-signature", encoding="base64"),
        checked_against="Source code",
        retries="No. It disables a webhook after repeated failures.",
        never_retries=True,
        recovery_help="Check that the webhook is still active, and read that period's changes from the store's API.",
        # X-WC-Webhook-Delivery-ID is not an ID: all of a webhook's events in one second share it.
        types=("header:x-wc-webhook-topic",),
        forward_headers=("x-wc-webhook-source", "x-wc-webhook-topic"),
        challenge="body:webhook_id",
        documented_headers=tuple(
            f"X-WC-Webhook-{part}"
            for part in ("Delivery-ID", "Event", "ID", "Resource", "Signature", "Source", "Topic")
        ),
        sample=Sample("product.created", '{"id":0}', _woocommerce_headers),
    ),
    _vendor(
        "WorkOS",
        _timestamped("workos-signature", joiner=", ", timestamp_example=MILLISECONDS),
        retries="For 3 days in production",
        retries_for_hours=True,
        types=("body:event",),
        ids=("body:id",),
        documented_headers=("WorkOS-Signature",),
        sample=Sample(
            "organization.created",
            '{"id":"event_$hex","object":"event","created_at":"$time","data":{"object":"organization","id":"org_test",'
            '"name":"Test","domains":[],"metadata":{},"external_id":null,"created_at":"$time","updated_at":"$time"}}',
        ),
    ),
    _vendor(
        "X",
        XHmac("x-twitter-webhooks-signature", encoding="base64", prefix="sha256="),
        XHmac("x-twitter-webhooks-signature-oauth2", encoding="base64", prefix="sha256="),
        secret_name="client secret or consumer secret",
        url_help="Once the secret is set, register the URL as your X app's webhook.",
        secret_help="Copy your X app's OAuth 2.0 client secret, or its OAuth 1.0 consumer secret.",
        checked_against="Sample code for the handshake, third parties for the signature",
        retries="3 times in 5 minutes, for Enterprise Account Activity",
        # `event_uuid` is not known to differ between the events about one post.
        types=("body:data.event_type",),
        former_types=(),
        unsigned_handshake=handshakes.x_challenge,
        documented_headers=("x-twitter-webhooks-signature", "X-Twitter-Webhooks-Signature-OAuth2"),
        sample=Sample("profile.update.bio", '{"data":{"event_uuid":"$id","payload":{}}}'),
    ),
)
