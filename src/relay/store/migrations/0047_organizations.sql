-- Organizations, their customers, and settings per tenant. Existing tenants are standard and keep their behavior.
select lock_alone(array['tenants'::regclass, 'deliveries'::regclass, 'receipts'::regclass]);

alter table tenants
    add column kind text not null default 'standard' check (kind in ('standard', 'organization', 'customer')),
    add column parent text references tenants,
    -- The organization's own ID for a customer.
    add column uid text,
    add column metadata jsonb not null default '{}',
    add column endpoint_defaults jsonb,
    add column unrouted text not null default 'dead_letter' check (unrouted in ('dead_letter', 'close')),
    add column events_per_second double precision check (events_per_second > 0),
    add column max_endpoints integer check (max_endpoints >= 0),
    add column operational_events boolean not null default false,
    add constraint tenants_parent_check check ((kind = 'customer') = (parent is not null));

create unique index tenants_uid on tenants (parent, uid) where uid is not null and removed_at is null;
-- A statement opts in to an index with `<> ''` in its predicate by repeating that condition. Otherwise, a plan made while
-- the table was small could use the index for a lookup that then reads all of it.
create index tenants_of_parent on tenants (parent, id) where parent <> '';
-- Gateways load these two small sets, however many customers there are.
create index tenants_top_level on tenants (id) where parent is null;
create index tenants_strict on tenants (id) where strict_schemas;
create index tenants_removed on tenants (removed_at) where removed_at is not null;

-- Dead letters by age across tenants, for an organization's list and for expiry.
create index deliveries_dead_of_all on deliveries (dead_at, id) include (tenant)
    where status = 'dead' and discarded_at is null and tenant <> '';
create index receipts_unrouted_of_all on receipts (unrouted_at, id) include (tenant)
    where unrouted_at is not null and tenant <> '';

-- Trigger: just before a customer's deletion commits, wait for the appends that have already checked their customers.
--
-- No event is therefore stored for a customer after its deletion. One advisory lock serves all customers, because a row
-- lock per customer would make every append write to `tenants`.
create or replace function wait_for_appends() returns trigger language plpgsql as $$ begin
    perform pg_advisory_xact_lock(hashtext('customer_appends'));
    return null;
end $$;

create constraint trigger tenants_wait_for_appends after update of removed_at on tenants
    deferrable initially deferred
    for each row when (new.kind = 'customer' and old.removed_at is null) execute function wait_for_appends();
