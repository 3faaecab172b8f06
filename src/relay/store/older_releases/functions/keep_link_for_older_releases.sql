-- Trigger: repeat an endpoint's link to its source in the columns that 0.4.0 and earlier read.
--
-- They route by the filter, and 0.4.0 copies a rotated secret to the endpoints whose metadata names the source.
-- relay.store.endpoints.rows hides both additions. Remove this when support for upgrades from 0.4.0 ends, and give
-- skipped_subscriptions a column for the source instead.
create or replace function keep_link_for_older_releases() returns trigger language plpgsql as $$
declare
    condition constant jsonb :=
        jsonb_build_object('metadata', jsonb_build_object('source', jsonb_build_object('$eq', new.source)));
begin
    -- A session that announces no schema is a tenant move, or a release without vendor sources.
    if tg_op = 'UPDATE' and nullif(current_setting('relay.schema', true), '')::integer < release_schema('0.5.0') then
        new.is_link_checked := false;
        -- In 0.4.0, only the entry and the profile share a secret, and a portal session can change any URL or script.
        if new.metadata ->> 'relay.secret_from' is distinct from new.source or new.signature <> old.signature
           or new.portal_fields && array['url', 'transformation'] then
            new.sign_as_vendor := false;
        end if;
    end if;
    if new.source is null then
        return new;
    end if;
    if new.filter #> '{metadata,source}' is distinct from to_jsonb(new.source)
       and new.filter #> '{$and,0}' is distinct from condition then
        new.filter := jsonb_set(coalesce(new.filter, '{}'), '{$and}', condition || coalesce(new.filter -> '$and', '[]'));
    end if;
    if new.sign_as_vendor and new.signature::text in ('stripe', 'github') and not new.metadata ? 'relay.secret_from' then
        new.metadata := new.metadata || jsonb_build_object('relay.secret_from', new.source, 'relay.added', 'secret_from');
    end if;
    return new;
end $$;
