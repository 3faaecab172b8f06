-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, index match, run once.

-- name: search_scope
-- parameters: tenant or null, organization or null, subject_digest, before_id, sample_size
-- index: tenants_pkey, tenants_of_parent, event_subjects_of_subject, receipts_pkey
-- Return the tenants that a payload search covers: one tenant, an organization with its customers, or all tenants.
with scope as materialized (
    select t.id from tenants t where t.id = coalesce($tenant::text, $organization::text)
    union all
    select t.id from tenants t where t.parent <> '' and t.parent = $organization and (t.removed_at is null) is true
    union all
    select t.id from tenants t where coalesce($tenant, $organization) is null and t.removed_at is null
), subject_hashes as (
    -- Each tenant has its own hash of a subject.
    select subject_hash(s.id, $subject_digest::bytea) as hash from scope s offset 0
), recent_events as (
    select r.tenant from receipts r where r.id < $before_id::uuid order by r.id desc limit $sample_size::bigint
)
select array(select s.id from scope s) as tenants,
       coalesce((select nullif(t.parent, '') from tenants t where t.id = coalesce($tenant, $organization)),
                $tenant, $organization) as organization,
       -- Only the hashes that some event has.
       array(select h.hash from subject_hashes h
             where (select true from event_subjects e where e.subject_hash = h.hash limit 1)) as subject_hashes,
       -- The fraction of the installation's recent events that belong to these tenants.
       (select coalesce(avg((e.tenant in (select s.id from scope s))::integer), 0)::float8
        from recent_events e) as share;

-- name: search_window
-- parameters: first_id, end_id, events
-- index: receipts_pkey
-- Return the bounds of the newest receipts in a range, up to a count. `is_full` means that older ones may remain.
select s.ids[1] as newest, s.ids[cardinality(s.ids)] as oldest, cardinality(s.ids) = $events::bigint as is_full from (
    select array(select r.id from receipts r where r.id >= $first_id::uuid and r.id < $end_id::uuid
                 order by r.id desc limit $events::bigint) as ids
    offset 0
) s;

-- name: search_events
-- parameters: receipts, days, first_id, end_id, tenants, like_patterns, ascii_codes, letter_patterns, regexes,
--             form_regexes, subject_hashes, receipt, max_bytes, small_bytes
-- index: journal_pkey, receipts_pkey, event_subjects_pkey
-- Return the events that may match, newest first, in the order of the lateral joins. Examine the given receipts, each
-- with its day, or if they are null, the tenants' events in a range. `is_last` marks the event that reaches `max_bytes`.
--
-- A payload may not be valid text, so it is compared in its escaped form: see domain/search/prefilter.py.
-- `offset 0` computes that form once per event. Large payloads are left to the caller.
with event as (
    select j.* from unnest($receipts::uuid[], $days::date[]) as w (id, day)
    cross join lateral (
        select j0.receipt_id, j0.event_id, j0.content_type, j0.committed_at, j0.payload from journal j0
        where j0.day = w.day and j0.receipt_id = w.id offset 0
    ) j
    where $receipts is not null
    union all
    select j.receipt_id, j.event_id, j.content_type, j.committed_at, j.payload from unnest($days) as d (day)
    cross join lateral (
        select j0.receipt_id, j0.event_id, j0.content_type, j0.committed_at, j0.payload, j0.tenant from journal j0
        where j0.day = d.day and j0.receipt_id >= $first_id::uuid and j0.receipt_id < $end_id::uuid
        order by j0.receipt_id desc offset 0
    ) j
    where $receipts is null and (j.tenant in (select unnest($tenants::text[]))) is true
), sized as (
    select e.*, octet_length(e.payload) as size, sum(octet_length(e.payload)) over (rows unbounded preceding) as total,
           cardinality($subject_hashes::bytea[]) > 0 and (
               select s.subject_hash = any ($subject_hashes) from event_subjects s where s.receipt_id = e.receipt_id
           ) is true as has_subject
    from event e
)
select s.receipt_id, s.event_id, s.content_type, s.committed_at, s.size, s.has_subject,
       s.total >= $max_bytes::bigint as is_last,
       case when s.size <= $small_bytes::integer then s.payload end as payload,
       (select r.void_at is null from receipts r where r.id = s.receipt_id) is true as is_visible
from (
    select z.*, case when z.size <= $small_bytes and z.total < $max_bytes then
        lower(encode(convert_to(z.event_id, 'UTF8') || z.payload, 'escape') collate "C")
    end as escaped
    from sized z offset 0
) s
where case
    when s.total - s.size >= $max_bytes then false
    when s.total >= $max_bytes or s.size > $small_bytes or s.has_subject or s.receipt_id = $receipt::uuid then true
    when s.content_type collate "C" ilike any ('{application/x-www-form-urlencoded%,multipart/form-data%}') then
        s.escaped ~ all ($form_regexes::text[])
        -- The expressions know only UTF-8 and Windows-1252. Keep a form that has a byte beyond ASCII and names a charset.
        or (s.escaped ~ '%[89a-f][0-9a-f]|\\[23]'
            and (s.content_type collate "C" ~* 'charset(?!="?utf-8)'
                 or s.escaped ~ '(c|%63)(h|%68)(a|%61)(r|%72)(s|%73)(e|%65)(t|%74)'))
    -- The caller decodes JSON that names another charset and has a byte beyond ASCII.
    when s.content_type collate "C" ~* 'charset(?!="?utf-8)' and s.escaped ~ '\\[23]' then true
    when not convert_to(s.escaped, 'SQL_ASCII') like any ($like_patterns::bytea[]) and not (
        -- From the cheapest test: an escape below 256, below 128, and of one of the codes. The cast keeps two digits.
        strpos(s.escaped, '\u00') > 0
        and '8' > any ((string_to_array(
            -- Go escapes every `&`, `<` and `>`. Those escapes matter only if the text has such a character.
            case when strpos(s.escaped, '\u003') + strpos(s.escaped, '\u002') = 0
                      or (select $ascii_codes::varchar[] && '{26,3c,3e}') then s.escaped
                 else replace(replace(replace(s.escaped, '\u0026', ''), '\u003c', ''), '\u003e', '') end,
            '\u00'))[2:])
        and string_to_array(s.escaped, '\u00')::varchar(2)[] && $ascii_codes::varchar[]
    ) then false
    when cardinality($letter_patterns::bytea[]) > 0
         and not convert_to(s.escaped, 'SQL_ASCII') like any ($letter_patterns) then false
    else s.escaped ~ all ($regexes::text[])
end;

-- name: read_searched_payload
-- parameters: journal day, receipt
-- index: journal_pkey
select j.payload from journal j where j.day = $1 and j.receipt_id = $2;
