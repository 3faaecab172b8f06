-- The endpoints whose health changed while the disk was full.
create index concurrently endpoint_state_withheld on endpoint_state (endpoint_id) where withheld_event is not null;
