-- Return what changed between a gateway's version of a counter and the current one, or null if it must load everything.
--
-- That is so if the log has a gap, or too many entries for one query, as after a bulk import or a re-encryption.
--
-- The result includes the changes that have no version yet, so applying it equals a full load from the same snapshot.
-- An entry may repeat one that the gateway has already applied.
create or replace function cache_changes_since(p_counter text, p_known bigint, p_mark uuid, p_current bigint)
returns cache_changes[] language plpgsql stable as $$
declare
    too_many constant integer := 5000;
    changes cache_changes[];
begin
    if p_known is null or cache_mark(p_counter, p_known) is distinct from p_mark then
        return null;
    end if;
    changes := array(
        select c from cache_changes c where c.counter = p_counter and c.version > p_known
        union all select c from cache_changes c where c.counter = p_counter and c.version is null
        limit too_many
    );
    if cardinality(changes) = too_many
       or (select count(*) from unnest(changes) c where c.tenant is null) <> p_current - p_known then
        return null;
    end if;
    return array(select c from unnest(changes) c where c.tenant is not null);
end $$;
