-- Add the pull transport, and API keys that can only consume from one endpoint.

alter type transport add value 'pull';

select lock_alone(array['keys'::regclass]);

alter table keys
    add column endpoint_id uuid,
    drop constraint keys_scopes_check,
    add constraint keys_scopes_check check (
        case when endpoint_id is null then scopes <> '{}' and scopes <@ array['ingest', 'read', 'admin', 'operator']
             else scopes = array['consume'] and source_id is null end
    );
