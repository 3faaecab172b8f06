-- Return whether an endpoint's source is a vendor's or, if it has none, whether any source of its tenant is.
--
-- Queries call this as a computed column: `e.has_vendor_source`.
create or replace function has_vendor_source(e endpoints) returns boolean language plpgsql stable as $$ begin
    return exists (
        select from sources s
        where s.tenant = e.tenant and s.removed_at is null and s.provider is not null
          and (e.source is null or source_name(s.name) = e.source));
end $$;
