-- Declare how each data lifecycle operation treats each table. Null means that the operation does not apply.
--
-- purge_customer and ops/shards/copy-tenant.sql take their tables from here, in this order.
-- tests/store/test_table_policies.py requires a row for every table, and compares the rows with real behavior.
--
-- retention     event     Rows are pruned with their event.
--               age       Rows expire after a fixed time.
--               latest    A fixed number of rows is kept.
--               unused    Rows are deleted once nothing needs them.
-- erasure       clear     The event's content is removed from the table.
--               update    The table records the erasure or its effects.
-- deletion      first     A deleted customer's rows go by `tenant`, before its events.
--               event     They go in delete_events.
--               endpoint  They go by `endpoint_id`, with its endpoints.
--               last      They go by `tenant`, after its endpoints.
--               custom    They have their own statement.
--               keep      They are left to retention.
-- move          replace   A moved tenant's rows replace any that it left in the target earlier.
--               merge     They overwrite rows with the same `id`. The others stay, because history refers to them.
--               restart   Triggers start new rows in the target.
--               advance   The target's counters move forward.
--               stay      The rows are not copied.
-- reencryption  rewrite   Ciphertexts are encrypted with the newest key.
--               retire    Older keys are marked as retired.
--               discard   The rows are a cache, and are deleted when a key is retired.
create or replace function table_policies()
returns table (name text, retention text, erasure text, deletion text, move text, reencryption text)
language sql immutable as $$
    values
        -- Configuration
        ('tenants',               null,     null,     'custom',   'merge',   null),
        ('secrets',               'unused', 'clear',  'custom',   'merge',   'rewrite'),
        ('endpoints',             null,     null,     'custom',   'merge',   null),
        ('endpoint_state',        null,     null,     'endpoint', 'replace', null),
        ('transformations',       'unused', null,     'endpoint', 'replace', null),
        ('sources',               null,     null,     'custom',   'merge',   null),
        ('keys',                  null,     null,     'last',     'merge',   null),
        ('schemas',               null,     null,     'last',     'replace', null),
        ('event_types',           null,     null,     'last',     'replace', null),
        -- Events
        ('journal',               'event',  'clear',  'event',    'stay',    null),
        ('receipts',              'event',  'update', 'event',    'stay',    null),
        ('deliveries',            'event',  'clear',  'event',    'stay',    null),
        ('delivery_attempts',     'age',    'clear',  'event',    'stay',    null),
        ('past_generations',      'event',  null,     'event',    'stay',    null),
        ('event_subjects',        'event',  'clear',  'event',    'stay',    null),
        ('search_blocks',         'unused', 'clear',  'custom',   'stay',    null),
        ('idempotency_keys',      'age',    null,     'first',    'stay',    null),
        ('request_keys',          'age',    'clear',  'last',     'stay',    null),
        ('signed_requests',       'age',    null,     'last',     'stay',    null),
        ('rejections',            'age',    'clear',  'first',    'stay',    null),
        -- Jobs
        ('dead_letter_jobs',      'latest', null,     'first',    'stay',    null),
        ('recovery_tasks',        'unused', null,     'first',    'stay',    null),
        ('recoveries',            'latest', null,     'first',    'stay',    null),
        ('replays',               'latest', null,     'first',    'stay',    null),
        ('replay_events',         'unused', null,     'first',    'stay',    null),
        ('erasures',              null,     'update', 'first',    'stay',    null),
        ('payload_expiries',      'unused', null,     'event',    'stay',    null),
        ('payload_scans',         'unused', null,     'first',    'restart', null),
        ('customer_deletions',    'unused', null,     'custom',   'stay',    null),
        ('order_changes',         'unused', null,     'endpoint', 'stay',    null),
        ('order_marks',           'unused', 'update', 'endpoint', 'stay',    null),
        ('order_timers',          'unused', null,     'endpoint', 'stay',    null),
        ('series_marks',          'unused', null,     'endpoint', 'stay',    null),
        -- Endpoint history, notifications and limits
        ('disabled_periods',      'latest', null,     'endpoint', 'restart', null),
        ('skipped_subscriptions', null,     null,     'endpoint', 'stay',    null),
        ('skip_conversions',      'unused', null,     'endpoint', 'stay',    null),
        ('shared_limit_turns',    'unused', null,     'last',     'stay',    null),
        ('rule_changes',          'latest', null,     'keep',     'stay',    null),
        ('email_recipients',      'unused', null,     'last',     'replace', null),
        ('email_holds',           null,     null,     'last',     'replace', null),
        ('urgent_events',         null,     null,     'last',     'stay',    null),
        ('event_buckets',         null,     null,     'last',     'stay',    null),
        -- Sessions and the audit log
        ('console_sessions',      'age',    null,     'keep',     'stay',    null),
        ('oauth2_tokens',         null,     null,     'endpoint', 'stay',    'discard'),
        ('portal_tokens',         'age',    null,     'last',     'stay',    null),
        ('portal_usage',          null,     null,     'last',     'stay',    null),
        ('audit',                 null,     'update', 'keep',     'stay',    null),
        -- Statistics
        ('acks_counted',          'age',    null,     'last',     'stay',    null),
        ('attempt_stats',         'age',    null,     'last',     'stay',    null),
        ('delivery_counts',       'age',    null,     'last',     'stay',    null),
        ('recent_attempts',       'age',    null,     'keep',     'stay',    null),
        ('customer_totals',       'unused', null,     'keep',     'stay',    null),
        ('producer_errors',       'latest', null,     'keep',     'stay',    null),
        ('channel_checks',        'latest', null,     'keep',     'stay',    null),
        ('limited_backlogs',      'unused', null,     'endpoint', 'stay',    null),
        ('open_receipt_days',     'age',    null,     'last',     'stay',    null),
        ('dead_letters_noted',    'unused', null,     'last',     'stay',    null),
        ('dead_letter_minutes',   'age',    null,     'last',     'stay',    null),
        ('dead_letter_days',      'age',    null,     'last',     'stay',    null),
        ('commit_minutes',        'age',    null,     null,       null,      null),
        ('commit_days',           'age',    null,     null,       null,      null),
        ('counted_hours',         'age',    null,     null,       null,      null),
        ('stale_hours',           'age',    null,     null,       null,      null),
        ('attempt_shards',        null,     null,     null,       null,      null),
        -- The installation
        ('journal_heads',         null,     null,     null,       'advance', null),
        ('pruned_ranges',         null,     null,     null,       'advance', null),
        ('cache_changes',         'latest', null,     'keep',     'restart', null),
        ('versions',              null,     null,     null,       'advance', null),
        ('key_marks',             null,     null,     null,       null,      'retire'),
        ('subject_key',           null,     null,     null,       null,      null),
        ('old_days',              'unused', null,     null,       null,      null),
        ('payload_cursors',       'unused', null,     null,       null,      null),
        ('success_expiry',        null,     null,     null,       null,      null),
        ('clock_periods',         null,     null,     null,       null,      null),
        ('heartbeats',            'age',    null,     null,       null,      null),
        ('service_settings',      null,     null,     null,       null,      null),
        ('last_verification',     null,     null,     null,       null,      null),
        ('backup_status',         null,     null,     null,       null,      null),
        ('restores',              null,     null,     null,       null,      null),
        ('upgrade_fence',         null,     null,     null,       'advance', null),
        ('schema_migrations',     null,     null,     null,       null,      null),
        ('schema_functions',      null,     null,     null,       null,      null),
        ('schema_backfills',      null,     null,     null,       null,      null)
$$;
