-- List the features that an older process would mishandle, each with the first release that supports it.
--
-- Return those of the table `t`, or all if `t` is null. `is_used` says whether the table's row `r` uses the feature, which
-- a trigger on each table checks. A feature that no row shows is in the last list, and the code that turns it on names it.
-- Each table has its own list, because PostgreSQL compiles every condition of a list each time that it reads the list.
create or replace function gated_features(t text, r jsonb) returns table (release text, feature text, is_used boolean)
language plpgsql immutable as $$ begin
    if t = 'endpoints' or t is null then return query values
        ('0.2.0', 'channels', r ->> 'channels' <> '[]'),
        ('0.2.0', 'disable_after_seconds', r ->> 'disable_after_seconds' is not null),
        ('0.2.0', 'encrypted headers or credentials', r ->> 'config_secret_id' is not null),
        ('0.2.0', 'filter', r ->> 'filter' is not null),
        ('0.2.0', 'max_age_seconds', r ->> 'max_age_seconds' is not null),
        ('0.2.0', 'method', r ->> 'method' <> 'POST'),
        ('0.2.0', 'ordering', r ->> 'ordering' <> 'none'),
        ('0.2.0', 'portal endpoints', r ->> 'public_only' = 'true'),
        ('0.2.0', 'retry_on', r ->> 'retry_on' <> 'transient'),
        ('0.2.0', 'success_statuses', r ->> 'success_statuses' <> '[]'),
        ('0.2.0', 'the svix retry preset', r #>> '{retry,preset}' = 'svix'),
        ('0.2.0', 'the svix signature', r ->> 'signature' = 'svix'),
        -- Version 0.1.0 knows only `*` and `prefix.*`.
        ('0.2.0', 'these event type patterns', r ->> 'event_types' ~ '[^".]\*|\*[^"]'),
        ('0.2.0', 'this transport', r ->> 'transport' in ('pull', 'slack')),
        ('0.2.0', 'tls', r ->> 'tls' is not null),
        ('0.2.0', 'when_disabled', r ->> 'when_disabled' <> 'hold'),
        ('0.3.0', 'Ed25519 signatures', (r ->> 'public_key' is not null
            or r ->> 'previous_public_key' is not null and r ->> 'previous_secret_id' is not null)),
        ('0.3.0', 'oauth2.params', r #>> '{oauth2,params}' <> '{}'),
        ('0.3.0', 'queue destinations', r ->> 'other_transport' is not null),
        ('0.3.0', 'transformations', r ->> 'transformation_enabled' is not null),
        ('0.4.0', 'this region', r ->> 'other_transport' in ('sqs', 'sns', 'eventbridge', 'kinesis', 's3')
            and coalesce(substring(r ->> 'url' from '\?region=(.*)'), split_part(r ->> 'url', '/', 3))
                !~ '^([a-z]{2}|us-gov|eusc-[a-z]{2})-[a-z]{1,16}-[0-9]{1,3}$'),
        ('0.4.0', 'oauth2 or aws for Kafka', r ->> 'other_transport' = 'kafka'
            and (r ->> 'oauth2' is not null or r #>> '{credentials,aws}' is not null)),
        ('0.4.0', 'these Kafka ports', r ->> 'other_transport' = 'kafka'
            and r ->> 'url' ~ ':(9098|919[468])[,/]'),
        ('0.5.0', 'event_id_header', r ->> 'event_id_header' is not null),
        ('0.5.0', 'event_type_header', r ->> 'event_type_header' is not null),
        -- A dispatcher would keep deleting the record of the notices that the endpoint has had.
        ('0.5.0', 'notices to an endpoint', r -> 'event_types' ? 'relay.notice'),
        ('0.5.0', 'hmac', r ->> 'hmac' is not null),
        -- With these two profiles, the endpoint has a copy of the source's secret, which 0.4.0 signs with.
        ('0.5.0', 'sign_as_vendor', r ->> 'sign_as_vendor' = 'true'
            and r ->> 'signature' not in ('stripe', 'github')),
        ('0.5.0', 'delay_seconds', r ->> 'delay_seconds' is not null),
        ('0.5.0', 'latest_only', r ->> 'latest_only' = 'true'),
        ('0.6.0', 'Google Pub/Sub', r ->> 'other_transport' = 'pubsub'),
        ('0.6.0', 'user_agent', r ->> 'user_agent' is not null);
    end if;
    if t = 'tenants' or t is null then return query values
        ('0.2.0', 'organizations', r ->> 'kind' = 'organization'),
        ('0.2.0', 'tenant limits', coalesce(r ->> 'events_per_second', r ->> 'max_endpoints') is not null),
        ('0.2.0', 'unrouted', r ->> 'unrouted' <> 'dead_letter'),
        ('0.3.0', 'a uid that starts with acct_', starts_with(r ->> 'uid', 'acct_')),
        ('0.3.0', 'payload retention',
            (r ->> 'payload_retention_seconds' is not null or r ->> 'svix_payload_retention' = 'true')),
        ('0.3.0', 'restrict_customer_keys', r ->> 'restrict_customer_keys' = 'true'),
        ('0.4.0', 'a default for breaker_holds', r #>> '{endpoint_defaults,breaker_holds}' is not null),
        ('0.5.0', 'endpoint_defaults of a customer', r ->> 'parent' is not null
            and r ->> 'endpoint_defaults' is not null),
        ('0.5.0', 'a default for hmac or an event header',
            r -> 'endpoint_defaults' ?| array['event_id_header', 'event_type_header', 'hmac']),
        ('0.5.0', 'a default for delay_seconds or latest_only',
            r -> 'endpoint_defaults' ?| array['delay_seconds', 'latest_only']),
        ('0.6.0', 'Google Pub/Sub in the portal', r #> '{portal,transports}' ? 'pubsub'),
        ('0.6.0', 'a default for channels', r -> 'endpoint_defaults' ? 'channels'),
        ('0.6.0', 'a default for user_agent', r -> 'endpoint_defaults' ? 'user_agent');
    end if;
    if t = 'keys' or t is null then return query values
        ('0.2.0', 'expires_at', r ->> 'expires_at' is not null),
        ('0.3.0', 'the support and portal scopes', r -> 'scopes' ?| array['support', 'portal']);
    end if;
    if t = 'sources' or t is null then return query values
        ('0.2.0', 'type_from', r ->> 'type_from' is not null),
        ('0.3.0', 'vendor sources', r ->> 'provider' is not null),
        ('0.4.0', 'a source name that another tenant has', r ->> 'name' like '%:%'),
        ('0.4.0', 'challenge', r #>> '{options,challenge}' is not null),
        ('0.4.0', 'max_payload_bytes', r #>> '{options,max_payload_bytes}' is not null),
        ('0.4.0', 'ordering_key_from', r #>> '{options,ordering_key_from}' is not null),
        ('0.4.0', 'subject_from', r #>> '{options,subject_from}' is not null),
        ('0.4.0', 'challenge_response', r #>> '{options,challenge_response}' is not null),
        ('0.4.0', 'this provider', r ->> 'provider' not in ('github', 'gitlab', 'hmac', 'linear', 'meta',
            'paddle', 'sendgrid', 'shopify', 'slack', 'standard', 'stripe', 'token', 'twilio', 'zoom')),
        ('0.4.0', 'these hmac options', (
            r #> '{options,hmac}' ?| array['key_encoding', 'separator', 'timestamp_prefix', 'tolerance']
            or r #>> '{options,hmac,signed_text}' ~ '\{(url|header:[^{}]*)\}')),
        ('0.5.0', 'a signature in forward_headers', (
            r #>> '{options,forward_headers}' ~* 'sign|hmac|\msig\M'
            or lower(r #>> '{options,forward_headers}')::jsonb ? lower(r #>> '{options,hmac,header}'))),
        -- These are the names that header_names.py classifies as secrets.
        ('0.6.0', 'a token in forward_headers', exists (
            select from jsonb_path_query(r, '$.options.forward_headers[*]') as h (item),
                        translate(lower(h.item #>> '{}'), '_', '-') as n (name)
            where n.name ~ 'auth(?!or\M)|credential|jwt|key|pass|secret|session|token'
              and n.name !~ '(idempotency-(key|token)|event-key|key-?(id|identifier)|authorization-digest)$'
              and n.name !~ '-(algo|algorithm|method|settings|timestamp|type|version)$'
              and (n.name ~ '(key|secret|token)$'
                   or n.name !~ 'signature|hmac(?!.*(key|secret))|\m(checksum|digest|hash|md5|sig|sign)\M')
              and lower(h.item #>> '{}') is distinct from lower(r #>> '{options,hmac,header}')));
    end if;
    if t = 'schemas' or t is null then return query values
        ('0.3.0', 'withdrawn schemas', r ->> 'withdrawn_at' is not null);
    end if;
    if t = 'audit' or t is null then return query values
        -- A gateway fails to list an audit log that has an action which it does not know.
        ('0.2.0', 'this operation', r ->> 'action'
            ~ '^(erasure|event_type|payload|portal_session|replay|response)\.|^endpoint\.(disable|read_secret)$'),
        -- Version 0.4.0 would report the delivery as acknowledged, and a replay of all events would send it.
        ('0.5.0', 'canceling a delivery', r ->> 'action' = 'delivery.cancel');
    end if;
    if t is null then return query values
        ('0.3.0', 'long URLs and non-ASCII header values', null::boolean),
        ('0.3.0', 'transformationsParams', null),
        -- Version 0.3.0 would also send the event's header of the same name.
        ('0.4.0', 'custom ce-* headers', null),
        ('0.4.0', 'a list of Stripe secrets', null),
        ('0.4.0', 'a public key as a source secret', null),
        -- The source's condition would take the stored filter over the limit.
        ('0.5.0', 'a source together with a filter of 64 conditions', null),
        -- A gateway cannot compile them, and would reject every event of the type.
        ('0.6.0', 'complex patterns in a schema', null);
    end if;
end $$;
