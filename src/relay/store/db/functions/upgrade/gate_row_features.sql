-- Require upgraded processes for each feature that an insert or update turns on.
create or replace function gate_row_features() returns trigger language plpgsql as $$
declare
    old_row jsonb;
    new_row jsonb := to_jsonb(new);
begin
    -- Most rows use no gated feature, and this query costs far less than the comparison.
    perform from gated_features(tg_table_name::text, new_row) n where n.is_used;
    if not found then
        return null;
    end if;
    old_row := to_jsonb(old);
    perform require_release(f.release, string_agg(f.feature, ' or ' order by f.feature))
    from (select n.release, n.feature from gated_features(tg_table_name::text, new_row) n where n.is_used
          except
          select o.release, o.feature from gated_features(tg_table_name::text, old_row) o
          where tg_op = 'UPDATE' and o.is_used) f
    group by f.release;
    return null;
end $$;
