-- Return a due time that puts a new delivery ahead of an endpoint's backlog. With fewer than ten due deliveries, return now.
--
-- The time is just before that of the first delivery, so the endpoint's lag does not change. If claims have moved past
-- it, the next scan of the queue finds the delivery. This takes no lock.
create or replace function front_of_queue(p_endpoint uuid) returns timestamptz language sql stable as $$
    select case when count(*) < 10 then now()
                else least(min(q.due_at), (select s.redrive_from from state_of(p_endpoint) s)) - interval '1 microsecond'
           end
    from (select d.due_at from deliveries d
          where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at <= now()
          order by d.due_at limit 10) q
$$;
