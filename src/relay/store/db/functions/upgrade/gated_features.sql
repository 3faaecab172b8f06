-- List the features that an older process would mishandle, each with the first release that supports it.
--
-- `is_used` says whether the row `r` of the table `t` uses the feature. The tables endpoints, tenants, keys, sources,
-- schemas and audit have a trigger that checks this. A feature that no row shows has null there, and the code that
-- turns it on names it.
create or replace function gated_features(t text, r jsonb) returns table (release text, feature text, is_used boolean)
language sql immutable as $$
    values
        ('0.2.0', 'channels', t = 'endpoints' and r ->> 'channels' <> '[]'),
        ('0.2.0', 'disable_after_seconds', t = 'endpoints' and r ->> 'disable_after_seconds' is not null),
        ('0.2.0', 'encrypted headers or credentials', t = 'endpoints' and r ->> 'config_secret_id' is not null),
        ('0.2.0', 'filter', t = 'endpoints' and r ->> 'filter' is not null),
        ('0.2.0', 'max_age_seconds', t = 'endpoints' and r ->> 'max_age_seconds' is not null),
        ('0.2.0', 'method', t = 'endpoints' and r ->> 'method' <> 'POST'),
        ('0.2.0', 'ordering', t = 'endpoints' and r ->> 'ordering' <> 'none'),
        ('0.2.0', 'portal endpoints', t = 'endpoints' and r ->> 'public_only' = 'true'),
        ('0.2.0', 'retry_on', t = 'endpoints' and r ->> 'retry_on' <> 'transient'),
        ('0.2.0', 'success_statuses', t = 'endpoints' and r ->> 'success_statuses' <> '[]'),
        ('0.2.0', 'the svix retry preset', t = 'endpoints' and r #>> '{retry,preset}' = 'svix'),
        ('0.2.0', 'the svix signature', t = 'endpoints' and r ->> 'signature' = 'svix'),
        -- Version 0.1.0 knows only `*` and `prefix.*`.
        ('0.2.0', 'these event type patterns', t = 'endpoints' and r ->> 'event_types' ~ '[^".]\*|\*[^"]'),
        ('0.2.0', 'this transport', t = 'endpoints' and r ->> 'transport' in ('pull', 'slack')),
        ('0.2.0', 'tls', t = 'endpoints' and r ->> 'tls' is not null),
        ('0.2.0', 'when_disabled', t = 'endpoints' and r ->> 'when_disabled' <> 'hold'),
        ('0.2.0', 'organizations', t = 'tenants' and r ->> 'kind' = 'organization'),
        ('0.2.0', 'tenant limits', t = 'tenants' and coalesce(r ->> 'events_per_second', r ->> 'max_endpoints') is not null),
        ('0.2.0', 'unrouted', t = 'tenants' and r ->> 'unrouted' <> 'dead_letter'),
        ('0.2.0', 'expires_at', t = 'keys' and r ->> 'expires_at' is not null),
        ('0.2.0', 'type_from', t = 'sources' and r ->> 'type_from' is not null),
        -- A gateway fails to list an audit log that has an action which it does not know.
        ('0.2.0', 'this operation', t = 'audit' and r ->> 'action'
            ~ '^(erasure|event_type|payload|portal_session|replay|response)\.|^endpoint\.(disable|read_secret)$'),

        ('0.3.0', 'Ed25519 signatures', t = 'endpoints' and (r ->> 'public_key' is not null
            or r ->> 'previous_public_key' is not null and r ->> 'previous_secret_id' is not null)),
        ('0.3.0', 'oauth2.params', t = 'endpoints' and r #>> '{oauth2,params}' <> '{}'),
        ('0.3.0', 'queue destinations', t = 'endpoints' and r ->> 'other_transport' is not null),
        ('0.3.0', 'transformations', t = 'endpoints' and r ->> 'transformation_enabled' is not null),
        ('0.3.0', 'a uid that starts with acct_', t = 'tenants' and starts_with(r ->> 'uid', 'acct_')),
        ('0.3.0', 'payload retention', t = 'tenants'
            and (r ->> 'payload_retention_seconds' is not null or r ->> 'svix_payload_retention' = 'true')),
        ('0.3.0', 'restrict_customer_keys', t = 'tenants' and r ->> 'restrict_customer_keys' = 'true'),
        ('0.3.0', 'the support and portal scopes', t = 'keys' and r -> 'scopes' ?| array['support', 'portal']),
        ('0.3.0', 'vendor sources', t = 'sources' and r ->> 'provider' is not null),
        ('0.3.0', 'withdrawn schemas', t = 'schemas' and r ->> 'withdrawn_at' is not null),
        ('0.3.0', 'long URLs and non-ASCII header values', null),
        ('0.3.0', 'transformationsParams', null),

        ('0.4.0', 'a source name that another tenant has', t = 'sources' and r ->> 'name' like '%:%'),
        ('0.4.0', 'this region', t = 'endpoints' and r ->> 'other_transport' in ('sqs', 'sns', 'eventbridge', 'kinesis', 's3')
            and coalesce(substring(r ->> 'url' from '\?region=(.*)'), split_part(r ->> 'url', '/', 3))
                !~ '^([a-z]{2}|us-gov|eusc-[a-z]{2})-[a-z]{1,16}-[0-9]{1,3}$'),
        ('0.4.0', 'oauth2 or aws for Kafka', t = 'endpoints' and r ->> 'other_transport' = 'kafka'
            and (r ->> 'oauth2' is not null or r #>> '{credentials,aws}' is not null)),
        ('0.4.0', 'these Kafka ports', t = 'endpoints' and r ->> 'other_transport' = 'kafka'
            and r ->> 'url' ~ ':(9098|919[468])[,/]'),
        -- Version 0.3.0 would also send the event's header of the same name.
        ('0.4.0', 'custom ce-* headers', null),
        ('0.4.0', 'a list of Stripe secrets', null),
        ('0.4.0', 'a public key as a source secret', null),
        ('0.4.0', 'challenge', t = 'sources' and r #>> '{options,challenge}' is not null),
        ('0.4.0', 'max_payload_bytes', t = 'sources' and r #>> '{options,max_payload_bytes}' is not null),
        ('0.4.0', 'ordering_key_from', t = 'sources' and r #>> '{options,ordering_key_from}' is not null),
        ('0.4.0', 'subject_from', t = 'sources' and r #>> '{options,subject_from}' is not null),
        ('0.4.0', 'challenge_response', t = 'sources' and r #>> '{options,challenge_response}' is not null),
        ('0.4.0', 'this provider', t = 'sources' and r ->> 'provider' not in ('github', 'gitlab', 'hmac', 'linear', 'meta',
            'paddle', 'sendgrid', 'shopify', 'slack', 'standard', 'stripe', 'token', 'twilio', 'zoom')),
        ('0.4.0', 'these hmac options', t = 'sources' and (
            r #> '{options,hmac}' ?| array['key_encoding', 'separator', 'timestamp_prefix', 'tolerance']
            or r #>> '{options,hmac,signed_text}' ~ '\{(url|header:[^{}]*)\}')),
        ('0.4.0', 'a default for breaker_holds', t = 'tenants' and r #>> '{endpoint_defaults,breaker_holds}' is not null),

        ('0.5.0', 'a signature in forward_headers', t = 'sources' and (
            r #>> '{options,forward_headers}' ~* 'sign|hmac|\msig\M'
            or lower(r #>> '{options,forward_headers}')::jsonb ? lower(r #>> '{options,hmac,header}'))),
        ('0.5.0', 'event_id_header', t = 'endpoints' and r ->> 'event_id_header' is not null),
        ('0.5.0', 'event_type_header', t = 'endpoints' and r ->> 'event_type_header' is not null),
        -- A dispatcher would keep deleting the record of the notices that the endpoint has had.
        ('0.5.0', 'notices to an endpoint', t = 'endpoints' and r -> 'event_types' ? 'relay.notice'),
        ('0.5.0', 'hmac', t = 'endpoints' and r ->> 'hmac' is not null),
        ('0.5.0', 'endpoint_defaults of a customer', t = 'tenants' and r ->> 'parent' is not null
            and r ->> 'endpoint_defaults' is not null),
        ('0.5.0', 'a default for hmac or an event header', t = 'tenants'
            and r -> 'endpoint_defaults' ?| array['event_id_header', 'event_type_header', 'hmac']),
        -- With these two profiles, the endpoint has a copy of the source's secret, which 0.4.0 signs with.
        ('0.5.0', 'sign_as_vendor', t = 'endpoints' and r ->> 'sign_as_vendor' = 'true'
            and r ->> 'signature' not in ('stripe', 'github')),
        ('0.5.0', 'delay_seconds', t = 'endpoints' and r ->> 'delay_seconds' is not null),
        ('0.5.0', 'latest_only', t = 'endpoints' and r ->> 'latest_only' = 'true'),
        ('0.5.0', 'a default for delay_seconds or latest_only', t = 'tenants'
            and r -> 'endpoint_defaults' ?| array['delay_seconds', 'latest_only']),
        -- The source's condition would take the stored filter over the limit.
        ('0.5.0', 'a source together with a filter of 64 conditions', null)
$$;
