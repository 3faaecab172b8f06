-- Queue the payloads of new events for expiry, and return whether more are waiting.
--
-- Journal positions are in commit order, so no event can appear behind a cursor. The cursors start at the heads, and
-- scan_stored_payloads covers the events before them.
create or replace function scan_new_payloads(p_limit integer) returns boolean language plpgsql as $$
declare
    behind record;
    page uuid[];
    resume_at bigint;
    has_more boolean := false;
begin
    insert into payload_cursors (partition, next_number) select h.partition, h.next_number from journal_heads h
    on conflict do nothing;
    for behind in
        select c.partition, c.next_number, h.next_number as head, greatest(p_limit / count(*) over (), 1) as share
        from payload_cursors c join journal_heads h on h.partition = c.partition where c.next_number < h.next_number
    loop
        select array_agg(j.receipt_id), coalesce(max(j.number) + 1, behind.head) into page, resume_at from (
            select j0.receipt_id, j0.number from journal j0
            where j0.partition = behind.partition and j0.number >= behind.next_number
            order by j0.number limit behind.share
        ) j;
        perform schedule_payloads(page);
        update payload_cursors c set next_number = resume_at where c.partition = behind.partition;
        has_more := has_more or resume_at < behind.head;
    end loop;
    return has_more;
end $$;
