-- Return a journal number that is above those of all the tenant's events so far, and above none of its later ones.
create or replace function next_journal_number(p_tenant text) returns bigint language sql stable as $$
    select h.next_number from journal_heads h where h.partition = (select t.partition from tenants t where t.id = p_tenant)
$$;
