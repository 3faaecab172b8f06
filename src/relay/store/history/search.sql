-- Filters that no index covers. A *_among takes receipts that a scan of the caller's tenant found, and keeps their order.

-- name: failed_among
-- parameters: receipts uuid[], endpoints uuid[]
-- index: receipts_pkey, deliveries_pkey
-- Null endpoints match all endpoints.
select w.id from unnest($1::uuid[]) with ordinality as w (id, n)
where (select true from deliveries d
       where d.id between overlay(w.id::text placing '00000000' from 29)::uuid
                      and overlay(w.id::text placing 'ffffffff' from 29)::uuid
         and d.receipt_id = w.id and ($2::uuid[] is null or d.endpoint_id = any ($2))
         and case d.status when 'dead' then d.discarded_at is null when 'delivered' then false
                           else d.last_error is not null and d.received_at is null end
       order by d.id limit 1)
   or (select r.expected = 0 from receipts r where r.id = w.id)
order by w.n;

-- name: from_source_among
-- parameters: receipts uuid[], source
-- index: receipts_pkey, journal_pkey
select w.id from unnest($1::uuid[]) with ordinality as w (id, n)
cross join lateral (select r0.journal_day from receipts r0 where r0.id = w.id offset 0) r
cross join lateral (
    select j0.type, j0.source from journal j0 where j0.day = r.journal_day and j0.receipt_id = w.id offset 0
) j
where shown_source(j.type, j.source) = $2::text
order by w.n;

-- name: search_among
-- parameters: receipts uuid[], max bytes, spellings bytea[]
-- index: receipts_pkey, journal_pkey
-- Examine events until their payloads add up to the maximum. `octet_length` does not read a large payload.
--
-- A payload may not be valid text, so it is compared in its escaped form, in which a non-ASCII byte is a backslash and
-- three octal digits. A match that starts with such a digit is checked again without those escapes.
-- That can take 30 times the size of the bytes, so a payload is examined in parts that overlap by the longest spelling.
with wanted as materialized (
    select lower(encode(s, 'escape') collate "C") as text from unnest($3::bytea[]) as s
), sized as (
    select w.id, w.n, j.event_id, j.payload, octet_length(j.payload) as size,
           sum(octet_length(j.payload)) over (order by w.n rows unbounded preceding) as total
    from unnest($1::uuid[]) with ordinality as w (id, n)
    cross join lateral (select r0.journal_day from receipts r0 where r0.id = w.id offset 0) r
    cross join lateral (
        select j0.event_id, j0.payload from journal j0 where j0.day = r.journal_day and j0.receipt_id = w.id offset 0
    ) j
)
select max(s.n) as examined, max(s.total) as bytes,
       array_agg(s.id order by s.n) filter (where exists (
           select from (
               select lower(encode(substring(b.bytes from p.start for 65536 + 4096), 'escape') collate "C")
               from (
                   select convert_to(s.event_id, 'UTF8') || '\x00'::bytea || s.payload as bytes offset 0
               ) b
               cross join lateral (select generate_series(1, octet_length(b.bytes), 65536) as start) p
               offset 0
           ) as e (text), wanted w
           where strpos(e.text, w.text) > 0
             and (w.text !~ '^[0-7]' or strpos(regexp_replace(e.text, '\\[0-7]{3}', '\\', 'g'),
                                               regexp_replace(w.text, '\\[0-7]{3}', '\\', 'g')) > 0)
       )) as found
from sized s where s.total - s.size < $2::bigint;

-- name: sent_types
-- parameters: tenant, source, start of its types, before id, newest events, max types, events of each type
-- index: receipts_page, receipts_type, journal_pkey
-- No index has the source, so examine two samples. The tenant's newest events have the common types. For the rare ones,
-- skip from type to type. That index mixes all tenants' types, so in a large installation the skipping ends early.
with recursive kind as (
    (select type_key(r.tenant, r.type) as key, r.tenant, r.type, 1 as steps from receipts r
     order by type_key(r.tenant, r.type) limit 1)
    union all
    select n.key, n.tenant, n.type, k.steps + 1 from kind k
    cross join lateral (
        select type_key(r.tenant, r.type) as key, r.tenant, r.type from receipts r
        where type_key(r.tenant, r.type) > k.key order by type_key(r.tenant, r.type) limit 1
    ) n
    where k.steps < $6
), sample as (
    (select r.id, r.journal_day, r.tenant, r.type from receipts r
     where (r.tenant, r.id) <= ($1::text, $4::uuid)
       and (r.tenant, r.id) >= ($1, '00000000-0000-0000-0000-000000000000'::uuid)
     order by r.tenant desc, r.id desc limit $5)
    union all
    select n.* from kind k
    cross join lateral (
        select r.id, r.journal_day, r.tenant, r.type from receipts r
        where type_key(r.tenant, r.type) = k.key order by time_slot(r.id) desc limit $7
    ) n
    where k.tenant = $1 and starts_with(k.type, $3)
), candidate as materialized (
    select s.type, array_agg(s.id) as ids, array_agg(s.journal_day) as days from sample s
    where s.tenant = $1 and starts_with(s.type, $3) group by s.type
)
select c.type from candidate c
where (select true from unnest(c.ids, c.days) as e (id, day)
       cross join lateral (
           select j0.source, j0.forwarded from journal j0 where j0.day = e.day and j0.receipt_id = e.id offset 0
       ) j
       where j.source = $2::text and not is_source_test(j.forwarded) limit 1)
order by c.type collate "C";
