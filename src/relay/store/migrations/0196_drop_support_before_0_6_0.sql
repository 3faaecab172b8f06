-- Drop what only the processes of 0.5.0 and earlier used.

select lock_alone(array['endpoints'::regclass, 'unannounced_schema']);
select require_release('0.6.0', 'this migration');

drop table unannounced_schema;
drop trigger endpoints_key_ownership on endpoints;
drop trigger endpoints_default_breaker_holds on endpoints;
alter table endpoints alter column breaker_holds set default 'all';

-- Migrations created these, so every database has them. The argument types spare another program's overloads.
drop function if exists
    append_events(bigint, bigint, bigint, float8, uuid[], date[], smallint[], text[], text[], text[], text[], text[],
        timestamptz[], text[], bytea[], bytea[], text[], smallint[], integer[], integer[], integer[], text[], bytea[],
        bytea[], bytea[], integer[], uuid[], uuid[], uuid[]),
    append_events_v2(bigint, bigint, bigint, new_event[], bytea[], new_delivery[], text[], uuid[], new_key[], float8,
        text[], text[], bytea[], boolean[]),
    breaker_after(endpoint_state, uuid, timestamptz, boolean, integer, float8, float8, timestamptz),
    closed_by(endpoints, endpoint_state, boolean, timestamptz),
    credentials_in_force(),
    events_to_keep(date, uuid, uuid, float8, integer),
    expire_deliveries(integer),
    first_due(uuid, timestamptz),
    insert_ordered_deliveries(new_event[], new_delivery[], bigint[], uuid[]),
    is_doubtful(endpoint_state, boolean, timestamptz),
    lane_closed_by(endpoints),
    lane_opens_at(endpoints),
    looked_at(timestamptz, timestamptz),
    note_responses(uuid[]),
    opens_at(endpoints, endpoint_state, boolean),
    owed_between(uuid, uuid, integer),
    prune_journal_day(date, uuid, uuid, float8),
    record_outcomes(uuid[], uuid[], uuid[], timestamptz[], integer[], integer[], text[], text[], float8[], text[],
        text[], smallint[], text[], text[], real[], real[], real[], real[], real[], text[], uuid[], boolean[],
        float8[], text[], integer, float8, float8, text[]),
    refuse_if_held(regclass[]),
    release_ordered(integer),
    teach_lanes(uuid[], uuid[], uuid[], uuid[], uuid[], timestamptz[], uuid[], boolean[], float8[], text[], integer,
        float8, float8),
    track_failures(uuid[], uuid[], uuid[], uuid[], uuid[], uuid[], uuid[], text[], text[]),
    was_quiet(endpoint_state, timestamptz);
delete from schema_functions where name in (
    'append_events', 'append_events_v2', 'breaker_after', 'closed_by', 'credentials_in_force', 'events_to_keep',
    'expire_deliveries', 'first_due', 'insert_ordered_deliveries', 'is_doubtful', 'lane_closed_by', 'lane_opens_at',
    'looked_at', 'note_responses', 'opens_at', 'owed_between', 'prune_journal_day', 'record_outcomes',
    'refuse_if_held', 'release_ordered', 'teach_lanes', 'track_failures', 'was_quiet');

-- A database has these only if it ran a release that installed them.
do $$
declare
    signature text;
begin
    foreach signature in array array[
        'active_credentials()',
        'active_vendor_sources()',
        'apply_breaker_attempt(endpoint_state, uuid, uuid, timestamptz, text, boolean, smallint, text, '
            'integer, float8, float8)',
        'apply_endpoint_feedback(uuid[], uuid[], uuid[], uuid[], uuid[], timestamptz[], uuid[], boolean[], float8[], '
            'text[], text[], smallint[], text[], integer, float8, float8)',
        'choose_deliveries(endpoint_state, integer, boolean, boolean)',
        'choose_probe(endpoint_state)',
        'clear_key_ownership()',
        'default_breaker_holds()',
        'end_of_rush(uuid, timestamptz)',
        'event_to_claim(date, uuid)',
        'extend_keys(new_key[], float8[])',
        'newest_untried(uuid, timestamptz, integer)',
        'next_breaker_state(endpoint_state, uuid, timestamptz, boolean, integer, float8, float8, timestamptz)',
        'next_in_burst(uuid, timestamptz)',
        'next_probe_strategy(endpoint_state, timestamptz)',
        'prioritize_deliveries(endpoint_state, integer, boolean)',
        'release_in_turns(integer, text)',
        'require_upgraded_processes(integer, text)',
        'series_for(boolean, jsonb, text)',
        'track_health(uuid[], uuid[], uuid[], uuid[], uuid[], uuid[], text[], smallint[], text[])',
        'untried_outlier(uuid, uuid)'
    ] loop
        delete from schema_functions where name = split_part(signature, '(', 1);
        if found then
            execute 'drop function if exists ' || signature;
        end if;
    end loop;
end $$;
