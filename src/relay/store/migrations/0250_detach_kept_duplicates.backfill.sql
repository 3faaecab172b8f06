-- Turn each kept duplicate into an ordinary kept request, which a retry delivers as an event of its own.
--
-- It loses its fingerprint, so that no unverified request joins it as a repeat, and its `event_key`, which is the first
-- copy's. If it has no subject, it takes the first copy's, so that erasing that subject still deletes it.
with batch as (
    select r.id from rejections r
    where r.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by r.id limit 500
), updated as (
    update rejections r
    set duplicate_of = null, fingerprint = null, event_key = null, retried_at = null,
        subject_hash = coalesce(
            r.subject_hash, (select s.subject_hash from event_subjects s where s.receipt_id = r.duplicate_of))
    where r.id = any (array(select id from batch)) and r.duplicate_of is not null
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
