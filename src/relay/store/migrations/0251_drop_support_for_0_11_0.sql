-- Drop the triggers, functions and columns that only 0.11.0 needed.
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release
select lock_alone(array['endpoints'::regclass, 'rejections'::regclass]);

select require_release('0.12.0', 'this migration');

alter table rejections drop column id_from, drop column has_other_type;

drop trigger endpoints_source_link on endpoints;
drop trigger endpoints_older_wildcard on endpoints;

drop function keep_link_for_older_releases();
drop function keep_wildcard_sources_of_older_release();
drop function matches_any_vendor(text[], text, text[]);
drop function vendor_names(text);
delete from schema_functions
where name in ('keep_link_for_older_releases', 'keep_wildcard_sources_of_older_release', 'matches_any_vendor', 'vendor_names');
