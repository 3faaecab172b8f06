-- Return the tables of one phase of a customer's deletion, in their declared order.
create or replace function tables_deleted(p_phase text) returns regclass[] language plpgsql stable as $$ begin
    return array(
        select p.name::regclass from table_policies() with ordinality p where p.deletion = p_phase order by p.ordinality
    );
end $$;
