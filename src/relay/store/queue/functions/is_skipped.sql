-- Return whether a dead letter's event arrived while its endpoint was disabled, and has not been resent since.
--
-- The backlog that a disabling ends has the same reason, but is not skipped.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function is_skipped(d deliveries) returns boolean language plpgsql stable as $$ begin
    if d.dead_reason is distinct from 'endpoint_disabled' or d.attempts > 0 or d.generation > 0 then
        return false;
    end if;
    return exists (
        select from disabled_periods p
        where p.endpoint_id = d.endpoint_id
          and (select r.rules_version from receipts r where r.id = d.receipt_id) <@ p.rules_versions
        offset 0);
end $$;

-- Return whether a skipped event expired with its payload. It is no longer missing, but a recovery reports it.
create or replace function is_expired_skip(d deliveries) returns boolean language plpgsql stable as $$ begin
    return is_skipped(d) and exists (
        select from receipts r where r.id = d.receipt_id and r.is_payload_expired and r.outcome = 'expired' offset 0);
end $$;
