-- Time limits on failing endpoints and on pending deliveries.

-- name: check_failing_endpoints
-- parameters: batch integer, report after seconds double precision
-- index: endpoint_state_failing, endpoint_state_withheld
select * from check_failing_endpoints($1, $2);

-- name: expire_deliveries
-- parameters: batch integer, after endpoint
-- index: endpoints_expiring
select * from expire_deliveries_after($1, $2);
