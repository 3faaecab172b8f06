-- Notices also go to endpoints, and cover more problems. See relay.domain.notices.

select lock_alone(array['email_recipients'::regclass, 'sources'::regclass]);

-- An endpoint that subscribes to notices is a recipient too. Its `address` is its ID, such as `ep_0198...`.
alter table email_recipients
    -- The problems that were reported to this recipient: see relay.domain.notices.changes.Memory.
    add column memory jsonb not null default '{}',
    add column is_test_due boolean not null default false,
    add column last_sent_at timestamptz,
    -- The event of an endpoint's last notice.
    add column last_receipt_id uuid;

alter table sources
    add column expect_every_seconds integer,
    -- The latest series of rejected requests: its `count`, `since` and `until`.
    add column rejected jsonb;

-- Customers now hear about all dead letters. A hold keeps them from being told about those of the past week at once.
insert into email_holds (tenant, held_at)
select t.id, now() from tenants t where t.parent is null and t.kind = 'organization' and t.removed_at is null
on conflict (tenant) do update set held_at = excluded.held_at;
