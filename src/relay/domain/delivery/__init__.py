"""Rules for deliveries: lifecycle, retries, rate limits and the circuit breaker."""
