-- The fields that the Svix-compatible API adds to customers, event types and portal sessions.
select lock_alone(array['tenants'::regclass, 'event_types'::regclass, 'portal_tokens'::regclass]);

alter table tenants
    -- The application's ID on the Svix server that it was imported from.
    add column svix_id text,
    add column throttle_rate integer,
    add column updated_at timestamptz;

-- Deleted customers are included, because a list's iterator may name one.
create index tenants_svix_id on tenants (parent, svix_id) where svix_id is not null;
create unique index tenants_live_svix_id on tenants (svix_id, parent) where svix_id <> '' and removed_at is null;

alter table event_types
    add column deprecated boolean not null default false,
    -- JSON text: JSON Schemas by version. They are documentation, and are never enforced.
    add column schemas bytea,
    -- If there are any, a portal session sees the type only if it has one of them.
    add column feature_flags text[] not null default '{}',
    add column group_name text,
    add column created_at timestamptz not null default now(),
    add column updated_at timestamptz not null default now();

alter table portal_tokens add column feature_flags text[] not null default '{}';
