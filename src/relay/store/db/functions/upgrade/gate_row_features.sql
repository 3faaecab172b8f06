-- Require upgraded processes for each feature that an insert or update turns on.
create or replace function gate_row_features() returns trigger language plpgsql as $$
declare
    old_row jsonb := to_jsonb(old);
    new_row jsonb := to_jsonb(new);
begin
    perform require_release(f.release, string_agg(f.feature, ' or '))
    from gated_features(tg_table_name::text, new_row) f
    where f.is_used
      and (tg_op = 'INSERT'  -- An insert has no old row, and evaluating the list is a large part of its cost.
           or f.feature not in (select o.feature from gated_features(tg_table_name::text, old_row) o where o.is_used))
    group by f.release;
    return null;
end $$;
