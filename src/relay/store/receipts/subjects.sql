-- Idioms (docs/internals/sql.md): unmerged query, index match, split scan.

-- name: receipts_of_subject
-- parameters: tenant or null, organization or null, subject_digest, before_id, from_id, window, event_id or null
-- index: event_subjects_of_subject, tenants_of_parent, receipts_pkey
-- Return a subject's receipts as `found`, newest first. `floor` is the next cursor, or null at the end.
-- Each tenant has its own hash of a subject, so probe the index once for each.
with seen as materialized (
    select s.receipt_id as id from (
        select coalesce($tenant::text, $organization::text) as id
        union all
        select t.id from tenants t where t.parent <> '' and t.parent = $organization
        union all
        select t.id from tenants t where coalesce($tenant, $organization) is null
    ) t
    cross join lateral (
        select s0.receipt_id from event_subjects s0
        where s0.subject_hash = subject_hash(t.id, $subject_digest::bytea) offset 0
    ) s
    where s.receipt_id < $before_id::uuid and s.receipt_id >= $from_id::uuid
    order by s.receipt_id desc limit $window::bigint
)
select (select s.id from seen s order by s.id desc offset $window - 1) as floor,
       array(select s.id from seen s
             where $event_id::text is null
               or (select event_id_of(r.id, r.event_id) from receipts r where r.id = s.id) = $event_id
             order by s.id desc) as found;
