-- Mark a delivery whose history is incomplete because the disk was full. See functions/keeps_history.sql.
select lock_alone(array['deliveries'::regclass]);

alter table deliveries add column has_omitted_history boolean;
