-- Undo cancellations for 0.12.0, which leaves no delivery out. Remove in 0.14.0.
create or replace function uncancel_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$ begin
    return undo_cancellations(p_receipts, '{}');
end $$;
