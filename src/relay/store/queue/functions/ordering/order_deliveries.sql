-- Apply set_order_keys to deliveries that the caller has inserted or locked, and mark their keys.
create or replace function order_deliveries(p_deliveries uuid[]) returns void language plpgsql as $$ begin
    insert into order_marks (tenant, endpoint_id, order_key) select distinct * from set_order_keys(p_deliveries);
end $$;
