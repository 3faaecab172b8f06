-- Erase payloads, one at a time or by subject.

-- name: erase_payload
-- parameters: tenant, receipt
-- index: receipts_pkey or receipts_page, journal_pkey
-- Return no row if the event does not exist.
select e.erased, e.closed
from (select r.id from receipts r
      where r.tenant = $1 and r.id = $2 and r.void_at is null
        and exists (select from journal j where j.day = r.journal_day and j.receipt_id = r.id)
      offset 0) w
cross join lateral erase_events(array[w.id]) e;

-- name: insert_erasure
-- parameters: tenant, id, subject digest
-- index:
-- Every event that was accepted before this statement is visible to it, and later events get higher numbers.
insert into erasures (id, tenant, subject_hash, last_number, total)
select $2, $1, h.hash, s.last_number, s.total
from subject_hash($1, $3) as h (hash)
cross join lateral (
    select coalesce(max(s0.number), 0) as last_number, count(*) as total
    from event_subjects s0 where s0.subject_hash = h.hash
) s;

-- name: get_erasure
-- parameters: tenant, id
-- index:
select e.id, e.total, e.erased, e.created_at, e.finished_at, case when e.finished_at is null then e.last_error end
from erasures e where e.tenant = $1 and e.id = $2;

-- name: advance_erasure
-- parameters: id, batch integer
-- index:
select advance_erasure($1, $2);
