-- Filters that no index covers. A *_among takes receipts that a scan of the caller's tenant found, and keeps their order.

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
