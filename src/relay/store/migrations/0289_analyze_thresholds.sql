-- Analyze small, busy tables rarely. These locks block neither reads nor writes.
alter table endpoint_state set (autovacuum_analyze_threshold = 5000);
alter table journal_heads set (autovacuum_analyze_threshold = 5000);
alter table payload_cursors set (autovacuum_analyze_threshold = 5000);
alter table receipts set (autovacuum_analyze_threshold = 5000);
alter table recent_attempts set (autovacuum_analyze_threshold = 5000);
