-- Running processes switch to the new index before the next migration drops receipts_event.
-- functions: event_key, receipt_of_event, receipts_with_event_id
select;
