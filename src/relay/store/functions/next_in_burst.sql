-- Return the next untried delivery for choose_probe among those that became due after `p_cursor`.
--
-- That is the oldest one. Probes could never work through more than 100, so then it is the one after the longest pause,
-- which is the least likely to share a cause with the failures before it. That pause must be over three times the
-- average, or chance would skip part of a steady stream.
create or replace function next_in_burst(p_endpoint uuid, p_cursor timestamptz)
returns table (id uuid, due_at timestamptz) language sql stable as $$
    select c.id, c.due_at from (
        select n.id, n.due_at, n.due_at - lag(n.due_at, 1, p_cursor) over (order by n.due_at) as pause
        from newest_untried(p_endpoint, p_cursor, 10000) n
    ) c
    order by case when count(*) over () > 100 and c.pause > 3 * avg(c.pause) over () then c.pause end desc nulls last,
             c.due_at
    limit 1
$$;
