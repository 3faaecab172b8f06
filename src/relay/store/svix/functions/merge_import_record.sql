-- Apply changes to an item's import record. A null record has the defaults of an item that was only created.
-- With `own`, the item's latest change counts as the import's own.
create or replace function merge_import_record(p_record jsonb, p_changes jsonb, p_created timestamptz, p_updated timestamptz)
returns jsonb language sql stable as $$
    select coalesce(p_record, jsonb_build_object('importedAt', p_created, 'writtenAt', p_created)) || (p_changes - 'own')
        || case when p_changes @> '{"own": true}' then jsonb_build_object('writtenAt', p_updated) else '{}' end
$$;
