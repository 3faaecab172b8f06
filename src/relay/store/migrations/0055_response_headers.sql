-- Store response headers with each attempt. The column is null if the response had no headers worth keeping.
select lock_alone(array['delivery_attempts'::regclass]);
alter table delivery_attempts add column response_headers text;

-- record_outcomes gains a last parameter with a default, so the previous version's dispatchers can still call it.
drop function if exists record_outcomes(
    uuid[], uuid[], uuid[], timestamptz[], integer[], integer[], text[], text[], double precision[], text[], text[],
    smallint[], text[], text[], real[], real[], real[], real[], real[], text[], uuid[], boolean[], double precision[],
    text[], integer, double precision, double precision
);
