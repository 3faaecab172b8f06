"""The smallest event that each vendor's handlers can parse. It has the vendor's structure, but no realistic data.

`sample_request` adds the type and the ID where the provider reads them, and fills in the `$` placeholders:

- `$id` is a unique UUID, and `$hex` is the same without hyphens.
- `$time` is the current time in RFC 3339, and `$seconds` is the same in Unix seconds.
- `$resource` is the type without its last part or a leading `customer.`. `$subtype` is the type without its first part.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Sample:
    """A default type, a JSON body, and a function that returns the vendor's other headers for a type."""

    type: str | None = "test"
    body: str = '{"timestamp":"$time","data":{}}'
    headers: Callable[[str], Mapping[str, str]] = lambda _: {}
    is_form: bool = False
    # The words that a type can start with, if there are only a few. The first is the default.
    kinds: tuple[str, ...] = ()
    # Returns the body of a type that has another structure, or None.
    other_body: Callable[[str], str | None] = lambda _: None
    # Restores the vendor's spelling of a type that Relay shows with underscores.
    spell_type: Callable[[str], str] = lambda name: name


def _gitlab_headers(kind: str) -> Mapping[str, str]:
    name = {"build": "job", "work_item": "issue"}.get(kind, kind)
    return {"x-gitlab-event": f"{name.replace('_', ' ').title()} Hook"}


def _woocommerce_headers(topic: str) -> Mapping[str, str]:
    resource, _, event = topic.partition(".")
    fields = {"source": "https://example.com/", "resource": resource, "event": event, "id": "1"}
    return {f"x-wc-webhook-{name}": value for name, value in fields.items()}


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


GENERIC = Sample()

SAMPLES: Mapping[str, Sample] = {
    "chargebee": Sample(
        "customer_created", '{"object":"event","api_version":"v2","occurred_at":$seconds,"content":{}}'
    ),
    "clerk": Sample("user.created", '{"object":"event","timestamp":${seconds}000,"data":{"id":"user_test"}}'),
    "discord": Sample(
        "APPLICATION_AUTHORIZED", '{"version":1,"application_id":"1","type":1,"event":{"timestamp":"$time","data":{}}}'
    ),
    "docusign": Sample("envelope-sent", '{"apiVersion":"v2.1","generatedDateTime":"$time","data":{}}'),
    "easypost": Sample("tracker.updated", '{"id":"evt_$hex","object":"Event","mode":"test","result":{}}'),
    "elevenlabs": Sample("post_call_transcription", '{"event_timestamp":$seconds,"data":{}}'),
    "github": Sample(
        "ping",
        '{"zen":"This is a test.","hook_id":1,"repository":{"id":1,"name":"test","full_name":"example/test"},'
        '"sender":{"id":1,"login":"example"}}',
        lambda _: {"x-github-hook-id": "1", "user-agent": "GitHub-Hookshot/test"},
    ),
    "gitlab": Sample("push", '{"project":{"id":1,"name":"test"},"commits":[]}', _gitlab_headers),
    "gocardless": Sample(
        None,
        '{"events":[{"id":"EV$hex","created_at":"$time","resource_type":"payments","action":"created",'
        '"links":{"payment":"PM_TEST"},"details":{},"metadata":{}}],"meta":{"webhook_id":"WB$hex"}}',
    ),
    "hubspot": Sample(
        None, '[{"eventId":$seconds,"subscriptionType":"contact.creation","objectId":0,"occurredAt":${seconds}000}]'
    ),
    "line": Sample(None, '{"destination":"U$hex","events":[]}'),
    "linear": Sample(
        "Issue.create",
        '{"createdAt":"$time","data":{"id":"$id"}}',
        lambda name: {"linear-event": name.partition(".")[0]},
    ),
    "lithic": Sample("card.created", '{"card_token":"$id"}'),
    "meta": Sample("page", '{"entry":[{"id":"0","time":$seconds,"changes":[],"messaging":[]}]}'),
    "mux": Sample("video.asset.created", '{"created_at":"$time","object":{"type":"asset","id":"test"},"data":{}}'),
    "okta": Sample(None, '{"eventType":"com.okta.event_hook","eventTime":"$time","data":{"events":[]}}'),
    "openai": Sample(
        "response.completed", '{"id":"evt_$hex","object":"event","created_at":$seconds,"data":{"id":"resp_test"}}'
    ),
    "paddle": Sample(
        "customer.created",
        '{"event_id":"evt_$hex","notification_id":"ntf_$hex","occurred_at":"$time","data":{"id":"ctm_test",'
        '"email":"test@example.com","marketing_consent":false,"status":"active","locale":"en","created_at":"$time",'
        '"updated_at":"$time"}}',
    ),
    "pagerduty": Sample("pagey.ping", '{"event":{"resource_type":"pagey","occurred_at":"$time","data":{}}}'),
    "postmark": Sample("Delivery", '{"MessageID":"$id","Recipient":"test@example.com","DeliveredAt":"$time"}'),
    "razorpay": Sample("payment.authorized", '{"entity":"event","contains":[],"payload":{},"created_at":$seconds}'),
    "replicate": Sample("starting", '{"id":"$hex","created_at":"$time","input":{},"output":null}'),
    "resend": Sample("email.sent", '{"created_at":"$time","data":{"email_id":"$id"}}'),
    "segment": Sample("track", '{"messageId":"$id","userId":"test","event":"Test","timestamp":"$time"}'),
    "sendgrid": Sample(
        None, '[{"email":"test@example.com","event":"processed","sg_event_id":"$hex","timestamp":$seconds}]'
    ),
    "sentry": Sample("issue.created", '{"installation":{"uuid":"$id"},"actor":{},"data":{}}'),
    "shopify": Sample(
        "products/create",
        '{"id":0,"created_at":"$time"}',
        lambda _: {
            "x-shopify-shop-domain": "example.myshopify.com",
            "x-shopify-api-version": "unstable",
            "x-shopify-test": "true",
        },
    ),
    "slack": Sample(
        "app_mention",
        '{"type":"event_callback","team_id":"T0","api_app_id":"A0","event_id":"Ev$hex","event_time":$seconds,'
        '"event":{"user":"U0","channel":"C0","text":"This is a test.","ts":"$seconds.000000"}}',
    ),
    "square": Sample("customer.created", '{"merchant_id":"test","created_at":"$time","data":{"object":{}}}'),
    "stripe": Sample(
        "customer.created",
        '{"id":"evt_test_$hex","object":"event","api_version":null,"created":$seconds,"livemode":false,'
        '"pending_webhooks":1,"request":{"id":null,"idempotency_key":null},'
        '"data":{"object":{"id":"test_$hex","object":"$resource","metadata":{}}}}',
        other_body=_stripe_thin_body,
        # For example, "v2.core.account_identity_.updated" becomes "v2.core.account[identity].updated".
        spell_type=lambda name: re.sub(r"^(v2\.[a-z_.]*?[a-z])_([a-z_.]+)_\.", r"\1[\2].", name),
    ),
    "tailscale": Sample(
        None, '[{"timestamp":"$time","version":1,"type":"test","tailnet":"example.com","message":"This is a test."}]'
    ),
    "telnyx": Sample("message.received", '{"data":{"record_type":"event","occurred_at":"$time","payload":{}}}'),
    "twilio": Sample(
        None,
        '{"MessageSid":"SM$hex","AccountSid":"AC$hex","From":"+15555550100","To":"+15555550101",'
        '"Body":"This is a test.","NumMedia":"0"}',
        is_form=True,
    ),
    "twitch": Sample(
        "notification.stream.online",
        '{"subscription":{"id":"$id","type":"$subtype","version":"1","status":"enabled","condition":{}},"event":{}}',
        lambda _: {"twitch-eventsub-subscription-version": "1"},
        kinds=("notification", "revocation"),
    ),
    "woocommerce": Sample("product.created", '{"id":0}', _woocommerce_headers),
    "workos": Sample(
        "organization.created",
        '{"id":"event_$hex","object":"event","created_at":"$time","data":{"object":"organization","id":"org_test",'
        '"name":"Test","domains":[],"metadata":{},"external_id":null,"created_at":"$time","updated_at":"$time"}}',
    ),
    "x": Sample("profile.update.bio", '{"data":{"event_uuid":"$id","payload":{}}}'),
    "zoom": Sample("meeting.started", '{"event_ts":${seconds}000,"payload":{"account_id":"test","object":{}}}'),
}
