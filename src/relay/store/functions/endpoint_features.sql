-- Return an endpoint's features that older processes would mishandle, each with the first schema that supports it.
--
-- The endpoint is passed as JSON, so that this also works during an upgrade, before a feature's column exists.
create or replace function endpoint_features(e jsonb) returns table (feature text, schema integer)
language sql immutable as $$
    select f.feature, f.schema
    from (values
        ('Ed25519 signatures', 106, e ->> 'public_key' is not null
            or e ->> 'previous_public_key' is not null and e ->> 'previous_secret_id' is not null),
        ('channels', 66, e ->> 'channels' <> '[]'),
        ('disable_after_seconds', 66, e ->> 'disable_after_seconds' is not null),
        ('encrypted headers or credentials', 66, e ->> 'config_secret_id' is not null),
        ('filter', 66, e ->> 'filter' is not null),
        ('max_age_seconds', 66, e ->> 'max_age_seconds' is not null),
        ('method', 66, e ->> 'method' <> 'POST'),
        ('oauth2.params', 98, e #>> '{oauth2,params}' <> '{}'),
        ('ordering', 66, e ->> 'ordering' <> 'none'),
        ('portal endpoints', 66, e ->> 'public_only' = 'true'),
        ('retry_on', 66, e ->> 'retry_on' <> 'transient'),
        ('success_statuses', 66, e ->> 'success_statuses' <> '[]'),
        ('the svix retry preset', 66, e #>> '{retry,preset}' = 'svix'),
        ('the svix signature', 66, e ->> 'signature' = 'svix'),
        -- Version 0.1.0 knows only `*` and `prefix.*`.
        ('these event type patterns', 66, e ->> 'event_types' ~ '[^".]\*|\*[^"]'),
        ('this transport', 66, e ->> 'transport' in ('pull', 'slack')),
        ('the ' || (e ->> 'other_transport') || ' transport', 109, e ->> 'other_transport' is not null),
        ('tls', 66, e ->> 'tls' is not null),
        ('transformations', 112, e ->> 'transformation_enabled' is not null),
        ('when_disabled', 66, e ->> 'when_disabled' <> 'hold')
    ) as f (feature, schema, is_used)
    where f.is_used
$$;
