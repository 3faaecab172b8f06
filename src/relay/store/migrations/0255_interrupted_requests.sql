-- Tell a request that was interrupted from one that is still running, so that a repeat never runs it again.
select lock_alone(array['request_keys'::regclass]);

alter table request_keys add column running_until timestamptz;
