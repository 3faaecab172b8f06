# The output of `relay export` in 0.4.0, for four sources with --forward-to. Two of the endpoints were then edited.
settings:
  metadata: {}
  endpoint_defaults: null
  unrouted: dead_letter
  operational_events: false
  strict_schemas: false
  portal: null
  restrict_customer_keys: false
  notification_emails: []
  notify_after_seconds: null
  payload_retention_seconds: null
  svix_payload_retention: false
event_types: {}
schemas: {}
endpoints:
  code:
    url: http://127.0.0.1:18473/${ENDPOINT_CODE_URL_PATH:-***}
    transport: http
    event_types:
    - github.*
    filter:
      metadata:
        source: code
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry:
      max_attempts: 5
    ack: response
    signature: github
    headers: {}
    success_statuses: []
    metadata:
      relay.secret_from: code
    tls: null
    oauth2: null
    adaptive_concurrency: false
    timeout_seconds: null
    retry_on: transient
    max_age_seconds: null
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  payments:
    url: http://127.0.0.1:18473/${ENDPOINT_PAYMENTS_URL_PATH:-***}
    transport: http
    event_types:
    - stripe.*
    filter:
      type:
        $neq: stripe.payment_intent.created
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: stripe
    headers: {}
    success_statuses: []
    metadata:
      relay.secret_from: payments
    tls: null
    oauth2: null
    adaptive_concurrency: false
    timeout_seconds: null
    retry_on: transient
    max_age_seconds: null
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  sandbox:
    url: http://127.0.0.1:18473/${ENDPOINT_SANDBOX_URL_PATH:-***}
    transport: http
    event_types:
    - stripe.*
    filter:
      metadata:
        source: sandbox
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: stripe
    headers: {}
    success_statuses: []
    metadata:
      relay.secret_from: sandbox
    tls: null
    oauth2: null
    adaptive_concurrency: false
    timeout_seconds: null
    retry_on: transient
    max_age_seconds: null
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  shop:
    url: http://127.0.0.1:18473/${ENDPOINT_SHOP_URL_PATH:-***}
    transport: http
    event_types:
    - shopify.*
    filter:
      metadata:
        source: shop
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    adaptive_concurrency: false
    timeout_seconds: null
    retry_on: transient
    max_age_seconds: null
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
sources:
  code:
    provider: github
    secret: ${SOURCE_CODE_SECRET:-***}
    type_prefix: null
    type_from: null
    id_from: null
    subject_from: null
    ordering_key_from: null
    secret_header: null
    challenge: null
    challenge_response: null
    max_payload_bytes: null
    keep_rejected: true
    forward_headers: null
    hmac: null
  payments:
    provider: stripe
    secret: ${SOURCE_PAYMENTS_SECRET:-***}
    type_prefix: null
    type_from: null
    id_from: null
    subject_from: null
    ordering_key_from: null
    secret_header: null
    challenge: null
    challenge_response: null
    max_payload_bytes: null
    keep_rejected: true
    forward_headers: null
    hmac: null
  sandbox:
    provider: stripe
    secret: ${SOURCE_SANDBOX_SECRET:-***}
    type_prefix: null
    type_from: null
    id_from: null
    subject_from: null
    ordering_key_from: null
    secret_header: null
    challenge: null
    challenge_response: null
    max_payload_bytes: null
    keep_rejected: true
    forward_headers: null
    hmac: null
  shop:
    provider: shopify
    secret: ${SOURCE_SHOP_SECRET:-***}
    type_prefix: null
    type_from: null
    id_from: null
    subject_from: null
    ordering_key_from: null
    secret_header: null
    challenge: null
    challenge_response: null
    max_payload_bytes: null
    keep_rejected: true
    forward_headers: null
    hmac: null
