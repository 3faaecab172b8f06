-- The outcomes of delivery attempts.

-- name: record_successes
-- parameters: delivery[], token[], status_code[], snippet[], display_url[], response_headers[], wait_ms[], connect_ms[],
--             send_ms[], first_byte_ms[], total_ms[], endpoints[]
-- index: deliveries_pkey, receipts_pkey, endpoint_state_pkey
-- fenced: lease_token is compared in record_successes
select * from record_successes($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12);

-- name: record_outcomes
-- parameters: delivery[], token[], receipt[], claimed_at[], attempt[], generation[], class[], move[], delay[],
--             dead_reason[], reason[], status_code[], error_class[], snippet[], wait_ms[], connect_ms[], send_ms[],
--             first_byte_ms[], total_ms[], display_url[], endpoint[], responded[], hold[], hold_reason[], threshold,
--             cooldown, max_cooldown, response_headers[]
-- index: deliveries_pkey, receipts_pkey, delivery_attempts_pkey, endpoint_state_pkey
-- fenced: lease_token is compared in record_outcomes
select * from record_outcomes($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20,
                              $21, $22, $23, $24, $25, $26, $27, $28);
