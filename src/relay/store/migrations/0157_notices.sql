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
