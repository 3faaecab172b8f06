# The age of an empty queue is NaN. Test series cannot contain NaN, so this rule computes it as 0 / 0.
groups:
  - name: no-number
    rules:
      - record: relay_queue_oldest_pending_age_seconds
        expr: no_number / no_number
