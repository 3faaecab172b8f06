-- Like receipts_type, this stays small because the events of one time slot share an entry.
create index concurrently journal_source on journal (source_key(tenant, source), time_slot(receipt_id));
