-- Days that say what was normal go by their day, of all tenants.
create index open_receipt_days_day on open_receipt_days (day);
create index dead_letter_days_day on dead_letter_days (day);
