-- What each endpoint subscribed to while it was disabled with `skip`. With a receipt's `rules_version`, this shows which
-- endpoints its event skipped, whatever happened to them later. The append writes nothing.
--
-- functions: record_skipped_subscription

select lock_alone(array['endpoints'::regclass]);

create table skipped_subscriptions (
    endpoint_id uuid not null references endpoints on delete cascade,
    tenant text not null,
    from_version bigint not null,
    -- Exclusive. Null until the endpoint is resumed or removed, or its subscription changes.
    until_version bigint,
    event_types text[] not null,
    filter jsonb,
    channels text[] not null,
    reason text,
    primary key (endpoint_id, from_version)
);

create index skipped_subscriptions_tenant on skipped_subscriptions (tenant, until_version);

create constraint trigger endpoints_skipped_subscriptions after update on endpoints deferrable initially deferred
for each row when ('disabled' in (old.status, new.status)) execute function record_skipped_subscription();

-- A tenant move inserts endpoints that are already disabled.
create constraint trigger endpoints_copied_subscriptions after insert on endpoints deferrable initially deferred
for each row when (new.status = 'disabled') execute function record_skipped_subscription();
