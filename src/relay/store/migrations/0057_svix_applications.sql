-- The fields that the Svix-compatible API adds to customers.
select lock_alone(array['tenants'::regclass]);

alter table tenants
    -- The application's ID on the Svix server that it was imported from.
    add column svix_id text,
    add column throttle_rate integer,
    add column updated_at timestamptz;

-- Deleted customers are included, because a list's iterator may name one.
create index tenants_svix_id on tenants (parent, svix_id) where svix_id is not null;
create unique index tenants_live_svix_id on tenants (svix_id, parent) where svix_id <> '' and removed_at is null;
