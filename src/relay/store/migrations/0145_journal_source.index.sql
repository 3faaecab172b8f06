-- A source's events of one minute share one entry. Adding the tenant would make the index several times as large.
create index concurrently journal_source on journal (source_key(source, receipt_id));
