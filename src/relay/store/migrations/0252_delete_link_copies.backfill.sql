-- Delete the copies of an endpoint's source that a trigger added to its filter and metadata.
--
-- The filter's copy is the first condition of `$and`. Skipped subscriptions change in the same transaction, so that
-- `record_skipped_subscription` does not take this for an edit.
with batch as materialized (
    select e.id from endpoints e
    where e.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by e.id limit 500
), updated as (
    update endpoints e
    set filter = case
            when e.source is null or e.filter #> '{$and,0}' is distinct from
                 jsonb_build_object('metadata', jsonb_build_object('source', jsonb_build_object('$eq', e.source)))
                then e.filter
            when jsonb_array_length(e.filter -> '$and') > 1 then e.filter #- '{$and,0}'
            else nullif(e.filter - '$and', '{}') end,
        metadata = case
            when e.metadata ->> 'relay.added' = 'secret_from' then e.metadata - '{relay.added,relay.secret_from}'::text[]
            else e.metadata end
    where e.id = any (array(select id from batch)) and (e.source is not null or e.metadata ? 'relay.added')
), updated_skipped as (
    update skipped_subscriptions k
    set filter = case
        when jsonb_array_length(k.filter -> '$and') > 1 then k.filter #- '{$and,0}'
        else nullif(k.filter - '$and', '{}') end
    where k.endpoint_id = any (array(select id from batch))
      and k.source is not null
      and k.filter #> '{$and,0}'
          = jsonb_build_object('metadata', jsonb_build_object('source', jsonb_build_object('$eq', k.source)))
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
