-- The settings that running services publish for `relay doctor`.

-- name: publish_service_settings
-- parameters: kind text, settings json text
-- index:
insert into service_settings (kind, settings) values ($1, $2::text::jsonb)
on conflict (kind) do update set settings = excluded.settings where service_settings.settings <> excluded.settings;

-- name: running_service_settings
-- parameters:
-- index:
-- Return the settings of each kind of service that is connected now.
select s.kind, s.settings::text as settings from service_settings s
where exists (select from pg_stat_activity a
              where a.datname = current_database() and a.application_name like 'relay ' || s.kind || '%');
