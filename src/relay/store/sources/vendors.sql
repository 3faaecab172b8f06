-- Vendor sources. sources.sql reads, rotates and removes both kinds of source.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup, index order.

-- name: count_vendor_sources
-- parameters: tenant
-- index: sources_page
select count(*) from sources s where s.tenant = $1 and s.removed_at is null and s.provider is not null;

-- name: insert_vendor_source
-- parameters: id, tenant, name, provider, options, url_token, verify_token, sha256, secret_id, expect_every_seconds
-- index: sources_name
-- A source without `url_token` verifies no signature: its URL is its secret.
insert into sources (id, tenant, name, provider, options, keep_rejected, url_token, verify_token, secret_sha256, secret_id,
                     expect_every_seconds, created_since_0_5, awaits_handler)
values ($id, $tenant, stored_source_name($tenant, $name), $provider, $options::text::jsonb - 'keep_rejected',
        coalesce(($options::text::jsonb -> 'keep_rejected')::boolean, true), $url_token, $verify_token, $sha256, $secret_id,
        $expect_every_seconds, true, true)
on conflict (name) where removed_at is null do nothing
returning id;

-- name: change_vendor_source
-- parameters: tenant, id, options, secret_id, takes_over_scheme, expect_every_seconds
-- index: sources_page
-- A new secret replaces all earlier ones.
update sources s
set options = $options::text::jsonb - 'keep_rejected',
    keep_rejected = ($options::text::jsonb -> 'keep_rejected')::boolean,
    secret_id = coalesce($secret_id::uuid, s.secret_id),
    scheme_by_customer = s.scheme_by_customer and not $takes_over_scheme::boolean,
    expect_every_seconds = $expect_every_seconds,
    previous_secret_id = case when $secret_id is null then s.previous_secret_id end,
    previous_secret_expires_at = case when $secret_id is null then s.previous_secret_expires_at end
where s.tenant = $tenant and s.id = $id and s.removed_at is null;

-- name: set_unused_secret
-- parameters: tenant, id, secret_id
-- index: sources_page
-- The previous secret stays as it is.
update sources s set secret_id = $secret_id, unused_secret_id = $secret_id
where s.tenant = $tenant and s.id = $id and s.removed_at is null;

-- name: note_source_handler
-- parameters: tenant, id
-- index: sources_page
-- Return a row only for the source's first handler.
update sources s set awaits_handler = false
where s.tenant = $tenant and s.id = $id and s.removed_at is null and s.awaits_handler
returning s.id;

-- name: list_removed_namesakes
-- parameters: tenant, name
-- index: sources_removed
-- Return the ten most recently deleted sources of this name, with any secret that they still have.
select s.id, s.is_continued, (select c.ciphertext from secrets c where c.id = s.secret_id)
from sources s where s.tenant = $1 and s.name in ($2, $2 || ':' || $1) and s.removed_at is not null
order by s.removed_at desc limit 10;

-- name: read_secret_owner
-- parameters: tenant, id
-- index: sources_pkey or sources_page
-- Return whether a source awaits its first secret, and whether a restricted customer set it. See mark_secret_owner.
select s.secret_id is null as is_unset,
       s.url_token is not null and s.customer_owns_from is not null and is_restricted_customer(s.tenant) as is_customers
from sources s where s.tenant = $1 and s.id = $2;

-- name: token_keys
-- parameters: source ids uuid[]
-- index: secrets_pkey
-- The key of a source's token headers is the secret that has the source's ID.
select k.id, k.ciphertext from secrets k where k.id = any ($1::uuid[]) order by array_position($1, k.id);

-- name: source_cutoff
-- parameters: tenant, name
-- index:
select c.replaced_at, c.number from source_cutoff($1, $2) c;

-- name: unmarked_period
-- parameters: tenant, name
-- index:
-- Return the period in which only a vendor could send events under this name, or null for an application's name.
select unmarked_period($1, $2);

-- name: was_vendor_source
-- parameters: tenant, name
-- index: sources_removed
select s.provider is not null from sources s
where s.tenant = $1 and s.name in ($2, $2 || ':' || $1) and s.removed_at is not null
order by s.removed_at desc limit 1;

-- name: revise_linked_endpoints
-- parameters: tenant, name
-- index: endpoints_page or endpoints_name
update endpoints e set revision = e.revision + 1 where e.tenant = $1 and e.removed_at is null and e.source = $2;

-- name: count_events_to_sign
-- parameters: tenant, name, max_deliveries, endpoint_ids uuid[]
-- index: endpoints_page or endpoints_name, deliveries_pending, deliveries_leased, deliveries_dead_endpoint, receipts_pkey, journal_pkey
-- Count the events among the first undelivered deliveries of the endpoints that sign as this source's vendor.
-- If `endpoint_ids` is not null, count at those endpoints instead.
with waiting as materialized (
    select e.id as endpoint_id, w.* from endpoints e
    cross join lateral (
        (select d.receipt_id, false as is_dead from deliveries d
         where d.endpoint_id = e.id and d.status = 'pending' order by d.due_at limit $max_deliveries::integer)
        union all
        (select d.receipt_id, false from deliveries d
         where d.endpoint_id = e.id and d.status = 'in_flight' order by d.id limit $max_deliveries)
        union all
        (select d.receipt_id, true from deliveries d
         where d.endpoint_id = e.id and d.status = 'dead' and d.discarded_at is null
         order by d.endpoint_id, d.dead_at, d.id limit $max_deliveries)
    ) w
    where e.tenant = $tenant and e.removed_at is null and e.source = $name
      and coalesce(e.id = any ($endpoint_ids::uuid[]), e.sign_as_vendor)
    limit $max_deliveries
)
select count(distinct w.receipt_id) as events, count(distinct w.receipt_id) filter (where w.is_dead) as dead,
       (select count(*) from waiting) < $max_deliveries as is_complete
from waiting w
cross join lateral (
    select j0.source, j0.erased_at from journal j0
    where j0.day = (select r.journal_day from receipts r where r.id = w.receipt_id) and j0.receipt_id = w.receipt_id offset 0
) j
where j.source = $name and j.erased_at is null and may_receive(w.endpoint_id, w.receipt_id);

-- name: continue_sources
-- parameters: ids uuid[]
-- index: sources_pkey
update sources s set is_continued = true where s.id = any ($1::uuid[]) and not s.is_continued;

-- name: record_source_activity
-- parameters: ids, activity, days
-- index: sources_pkey
-- Add a gateway's latest events, rejections and losses to its sources' activity.
-- Keep the later of two records, because gateways write independently. Return the sources that are locked,
-- because waiting for one tenant's apply would hold the other tenants' rows.
-- A count of requests that were not kept starts again after a pause of `days`.
with locked as materialized (
    select s.id from sources s where s.id = any ($ids::uuid[]) for no key update skip locked
), updated as (
    update sources s
    set last_event = case when (s.last_event ->> 'at')::timestamptz > (n.event ->> 'at')::timestamptz
                          then s.last_event else coalesce(n.event, s.last_event) end,
        last_rejection = case when (s.last_rejection ->> 'at')::timestamptz > (n.rejection ->> 'at')::timestamptz
                              then s.last_rejection else coalesce(n.rejection, s.last_rejection) end,
        last_duplicate = case when (s.last_duplicate ->> 'at')::timestamptz > (n.duplicate ->> 'at')::timestamptz
                              then s.last_duplicate else coalesce(n.duplicate, s.last_duplicate) end,
        not_kept = case when (s.not_kept ->> 'until')::timestamptz > (n.not_kept ->> 'since')::timestamptz
                                                                  - $days * interval '1 day'
                        then add_request_counts(s.not_kept, n.not_kept)
                        else coalesce(n.not_kept, s.not_kept) end,
        rejected = case when n.rejected is null then s.rejected else add_rejected(s, n.rejected, n.signed) end,
        losses = case when n.dropped is null then s.losses else add_loss(s.losses, n.dropped) end,
        unused_secret_id = nullif(s.unused_secret_id, (n.used_secret ->> 'id')::uuid),
        seen_types = case when n.types is null then s.seen_types
                          else add_unreadable(add_seen_types(s.seen_types, n.types -> 'receipts'), n.types -> 'unreadable') end
    from jsonb_to_recordset($activity::text::jsonb) as n (
        id uuid, event jsonb, duplicate jsonb, rejection jsonb, not_kept jsonb, rejected jsonb, signed jsonb,
        dropped jsonb, types jsonb, used_secret jsonb)
    where s.id = n.id and s.id = any (array(select l.id from locked l))
)
select s.id from sources s where s.id = any ($ids) and s.id <> all (array(select l.id from locked l));
