-- Make every query of an older process pass the fence. See db/upgrade_gate.py.
--
-- functions: admit_older_session, passes_upgrade_fence

grant execute on function passes_upgrade_fence to public;

-- A new statistics object invalidates its table's cached plans, so this also stops the sessions that are connected.
-- Its lock blocks neither reads nor writes, and the long timeout lets PostgreSQL cancel an autovacuum that holds it.
do $$
declare
    short_timeout constant text := current_setting('lock_timeout');
    name text;
begin
    set local lock_timeout = '10s';
    foreach name in array array[
        'acks_counted', 'attempt_shards', 'attempt_stats', 'audit', 'commit_days', 'commit_minutes', 'console_sessions',
        'customer_deletions', 'customer_totals', 'dead_letter_days', 'dead_letter_jobs', 'dead_letter_minutes',
        'dead_letters_noted', 'deliveries', 'delivery_attempts', 'disabled_periods', 'email_holds', 'email_recipients',
        'endpoint_state', 'endpoints', 'erasures', 'event_buckets', 'event_subjects', 'event_types', 'heartbeats',
        'idempotency_keys', 'journal', 'journal_heads', 'key_marks', 'keys', 'last_verification', 'limited_backlogs',
        'oauth2_tokens', 'old_days', 'open_receipt_days', 'order_changes', 'order_marks', 'past_generations',
        'payload_cursors', 'payload_expiries', 'payload_scans', 'portal_tokens', 'portal_usage', 'pruned_ranges',
        'receipts', 'recent_attempts', 'recoveries', 'recovery_tasks', 'replay_events', 'replays', 'request_keys',
        'restores', 'rule_changes', 'schemas', 'secrets', 'service_settings', 'signed_requests', 'skipped_subscriptions',
        'sources', 'subject_key', 'success_expiry', 'tenants', 'transformations', 'urgent_events', 'versions'
    ] loop
        execute format('create statistics %I on (passes_upgrade_fence()) from %I', name || '_fence', name);
        execute format('alter statistics %I set statistics 0', name || '_fence');
    end loop;
    perform set_config('lock_timeout', short_timeout, true);
end $$;

select lock_alone(array['heartbeats'::regclass, 'service_settings', 'commit_minutes', 'acks_counted', 'recent_attempts',
                        'deliveries']);

-- The planner ignores the statistics of an insert's target. Processes insert into these tables without reading first.
alter table heartbeats add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table service_settings add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table commit_minutes add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table acks_counted add constraint upgrade_fence check (passes_upgrade_fence()) not valid;
alter table recent_attempts add constraint upgrade_fence check (passes_upgrade_fence()) not valid;

drop trigger if exists deliveries_upgrade_gate on deliveries;
drop function if exists check_claim_version, check_endpoint_features, check_tenant_features, endpoint_features,
    is_outdated_session;
delete from schema_functions
where name in ('check_claim_version', 'check_endpoint_features', 'check_tenant_features', 'endpoint_features',
               'is_outdated_session');
