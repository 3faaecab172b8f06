-- Gate a feature for a gateway of 0.3.0, which passes the number of one of that release's migrations.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function require_upgraded_processes(p_schema integer, p_feature text) returns void
language plpgsql as $$
begin
    perform require_release('0.3.0', p_feature);
end $$;
