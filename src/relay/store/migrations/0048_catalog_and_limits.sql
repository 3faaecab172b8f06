-- The event catalog, the rate limits of tenants, and API keys that expire.
select lock_alone(array['tenants'::regclass, 'keys'::regclass]);

alter table keys add column expires_at timestamptz;

create table event_types (
    tenant text not null references tenants,
    type text collate "C" not null check (type <> ''),
    description text not null,
    -- JSON text. Unlike jsonb, it keeps the order of fields and accepts every JSON string.
    example bytea,
    archived boolean not null,
    primary key (tenant, type)
);

-- The token bucket of each tenant that has posted events under a rate limit. A foreign key would make appends lock the
-- tenant.
create table event_buckets (
    tenant text primary key,
    tokens double precision not null,
    refilled_at timestamptz not null
) with (fillfactor = 50);

create index tenants_rate_limited on tenants (id) where events_per_second is not null;
