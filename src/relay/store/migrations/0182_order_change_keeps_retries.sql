-- An endpoint's new options leave the turn with a delivery that awaits a retry. A recovery takes it away.
select lock_alone(array['order_changes'::regclass]);
alter table order_changes add column keeps_retries boolean;
