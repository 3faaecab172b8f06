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
  adaptive:
    url: http://127.0.0.1:39337/${ENDPOINT_ADAPTIVE_URL_PATH:-***}
    transport: http
    event_types:
    - signed.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 256
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    adaptive_concurrency: true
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
  audience:
    url: http://127.0.0.1:39337/${ENDPOINT_AUDIENCE_URL_PATH:-***}
    transport: http
    event_types:
    - audience.event
    filter: null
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
    oauth2:
      token_url: http://127.0.0.1:39337/oauth/token
      client_id: relay
      client_secret: ${ENDPOINT_AUDIENCE_OAUTH2_CLIENT_SECRET:-***}
      scopes:
      - hooks.write
      params:
        audience: hooks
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
  bulk:
    url: http://127.0.0.1:39337/${ENDPOINT_BULK_URL_PATH:-***}
    transport: http
    event_types:
    - bulk.event
    filter: null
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
  canceled:
    url: http://127.0.0.1:39337/${ENDPOINT_CANCELED_URL_PATH:-***}
    transport: http
    event_types:
    - canceled.event
    filter: null
    transformation:
      code: function handler(w) { w.cancel = true; return w }
      variables: {}
      enabled: true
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
  chat-script:
    url: slack://T0123/B0789
    transport: slack
    event_types:
    - chat.*
    filter: null
    transformation:
      code: 'function handler(w) { w.payload = {text: ''scripted-'' + w.payload.n}; return w }'
      variables: {}
      enabled: true
    channels: []
    uid: null
    rate_per_second: 1.0
    burst: 3
    max_in_flight: 1
    retry:
      max_seconds: 1800.0
      max_attempts: 75
      window_seconds: 86400.0
    ack: response
    signature: none
    headers: {}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    secret: ${ENDPOINT_CHAT_SCRIPT_SECRET:-***}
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
  cloud-events:
    url: http://127.0.0.1:39337/${ENDPOINT_CLOUD_EVENTS_URL_PATH:-***}
    transport: http
    event_types:
    - signed.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers:
      ce-source: ${ENDPOINT_CLOUD_EVENTS_HEADERS_CE_SOURCE:-***}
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
    breaker_holds: retries
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  customized:
    url: http://127.0.0.1:39337/${ENDPOINT_CUSTOMIZED_URL_PATH:-***}
    transport: http
    event_types:
    - order.paid
    - refund.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 12.5
    burst: 8
    max_in_flight: 3
    retry:
      preset: patient
    ack: response
    signature: relay
    headers:
      X-Region: ${ENDPOINT_CUSTOMIZED_HEADERS_X_REGION:-***}
      X-Api-Key: ${ENDPOINT_CUSTOMIZED_HEADERS_X_API_KEY:-***}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    adaptive_concurrency: false
    timeout_seconds: 45.0
    retry_on: transient
    max_age_seconds: null
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  disabled:
    url: http://127.0.0.1:39337/${ENDPOINT_DISABLED_URL_PATH:-***}
    transport: http
    event_types:
    - disabled.event
    filter: null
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
  discarded:
    url: http://127.0.0.1:39337/${ENDPOINT_DISCARDED_URL_PATH:-***}
    transport: http
    event_types:
    - discarded.event
    filter: null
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
  discord:
    url: discord://4711
    transport: discord
    event_types:
    - alert.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 2.0
    burst: 10
    max_in_flight: 1
    retry:
      max_seconds: 1800.0
      max_attempts: 75
      window_seconds: 86400.0
    ack: response
    signature: none
    headers: {}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    secret: ${ENDPOINT_DISCORD_SECRET:-***}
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
  ed25519:
    url: http://127.0.0.1:39337/${ENDPOINT_ED25519_URL_PATH:-***}
    transport: http
    event_types:
    - signed.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: ed25519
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
  eventbridge:
    url: eventbridge://eu-west-1/123456789012/orders
    transport: eventbridge
    event_types:
    - eventbridge.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_EVENTBRIDGE_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: http://127.0.0.1:39337
      role_arn: null
      use_relay_identity: null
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
  exhausted:
    url: http://127.0.0.1:39337/${ENDPOINT_EXHAUSTED_URL_PATH:-***}
    transport: http
    event_types:
    - exhausted.event
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry:
      base_seconds: 0.05
      max_attempts: 2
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
  explicit-ack:
    url: http://127.0.0.1:39337/${ENDPOINT_EXPLICIT_ACK_URL_PATH:-***}
    transport: http
    event_types:
    - explicit-ack.event
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: explicit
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
  filtered:
    url: http://127.0.0.1:39337/${ENDPOINT_FILTERED_URL_PATH:-***}
    transport: http
    event_types:
    - quote.*
    filter:
      data:
        amount:
          $gte: 100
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
  forward-deleted:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_DELETED_URL_PATH:-***}
    transport: http
    event_types:
    - token.*
    filter:
      metadata:
        source: forward-deleted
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
  forward-github:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_GITHUB_URL_PATH:-***}
    transport: http
    event_types:
    - github.*
    filter:
      metadata:
        source: forward-github
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: github
    headers: {}
    success_statuses: []
    metadata:
      relay.secret_from: forward-github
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
  forward-narrowed:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_NARROWED_URL_PATH:-***}
    transport: http
    event_types:
    - token.*
    filter:
      data:
        type: urgent
      metadata:
        source: forward-narrowed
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
  forward-plain:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_PLAIN_URL_PATH:-***}
    transport: http
    event_types:
    - token.*
    filter:
      metadata:
        source: forward-plain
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
  forward-retyped:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_RETYPED_URL_PATH:-***}
    transport: http
    event_types:
    - token.routine
    filter:
      metadata:
        source: forward-retyped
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
  forward-stripe:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_STRIPE_URL_PATH:-***}
    transport: http
    event_types:
    - stripe.*
    filter:
      metadata:
        source: forward-stripe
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
      relay.secret_from: forward-stripe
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
  forward-widened:
    url: http://127.0.0.1:39337/${ENDPOINT_FORWARD_WIDENED_URL_PATH:-***}
    transport: http
    event_types:
    - token.*
    filter:
      data:
        type: urgent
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
  github:
    url: http://127.0.0.1:39337/${ENDPOINT_GITHUB_URL_PATH:-***}
    transport: http
    event_types:
    - order.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: github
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
  holds-payments:
    url: http://127.0.0.1:39337/${ENDPOINT_HOLDS_PAYMENTS_URL_PATH:-***}
    transport: http
    event_types:
    - payment.made
    filter: null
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
  holds-skipped:
    url: http://127.0.0.1:39337/${ENDPOINT_HOLDS_SKIPPED_URL_PATH:-***}
    transport: http
    event_types:
    - skipping.event
    filter: null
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
  in-flight:
    url: http://127.0.0.1:39337/${ENDPOINT_IN_FLIGHT_URL_PATH:-***}
    transport: http
    event_types:
    - in-flight.event
    filter: null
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
  kafka:
    url: kafkas://127.0.0.1:9093/orders
    transport: kafka
    event_types:
    - kafka.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws: null
    login:
      username: relay
      password: ${ENDPOINT_KAFKA_LOGIN_PASSWORD:-***}
      mechanism: SCRAM-SHA-512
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
  kafka-iam:
    url: kafkas://127.0.0.1:9098/orders?region=eu-west-1
    transport: kafka
    event_types:
    - kafka-iam.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_KAFKA_IAM_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: null
      role_arn: null
      use_relay_identity: null
    login: null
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
  kafka-oauth2:
    url: kafkas://127.0.0.1:9093/orders
    transport: kafka
    event_types:
    - kafka-oauth2.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws: null
    login: null
    tls: null
    oauth2:
      token_url: http://127.0.0.1:39337/oauth/token
      client_id: relay
      client_secret: ${ENDPOINT_KAFKA_OAUTH2_OAUTH2_CLIENT_SECRET:-***}
      scopes:
      - hooks.write
      params:
        audience: hooks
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
  kinesis:
    url: kinesis://eu-west-1/123456789012/orders
    transport: kinesis
    event_types:
    - kinesis.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_KINESIS_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: http://127.0.0.1:39337
      role_arn: null
      use_relay_identity: null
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
  mtls:
    url: https://127.0.0.1:39337/${ENDPOINT_MTLS_URL_PATH:-***}
    transport: http
    event_types:
    - secured.*
    filter: null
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
    tls:
      ca: |
        -----BEGIN CERTIFICATE-----
        MIIBPTCB46ADAgECAhQVbQmAO5KitAlIoxt+xYPJJvLupDAKBggqhkjOPQQDAjAT
        MREwDwYDVQQDDAhyZWNlaXZlcjAgFw0wMDAxMDEwMDAwMDBaGA85OTk5MDEwMTAw
        MDAwMFowEzERMA8GA1UEAwwIcmVjZWl2ZXIwWTATBgcqhkjOPQIBBggqhkjOPQMB
        BwNCAAQsGOsCwJMQd2Bvyxk+UmHAvBhxtd6y0HFGf1OvtV6UL/repA814d/qF3gw
        gHX6M5zDeX08bZnvOoA0syDhdGvPoxMwETAPBgNVHREECDAGhwR/AAABMAoGCCqG
        SM49BAMCA0kAMEYCIQCQauvJft8nlvJr8QLg/DmWPtrIvPP0ppmqofI4tFFeJAIh
        AO/RPQC6TvMAorhbxJMh+5bavCIrlQ1fajhgCi1A4Msz
        -----END CERTIFICATE-----
      client_certificate: |
        -----BEGIN CERTIFICATE-----
        MIIBODCB36ADAgECAhQGGASwjXWmYDIToxIbG4c/bQPLqjAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZjbGllbnQwIBcNMDAwMTAxMDAwMDAwWhgPOTk5OTAxMDEwMDAw
        MDBaMBExDzANBgNVBAMMBmNsaWVudDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BAKiq80RVC+ydpsDtfGlZKW2qvk/HA1zsEHp8zkZCCkbiw49FWHr7fsk70/mOush
        M4rI+Y1TXUVx2D/waurMIC2jEzARMA8GA1UdEQQIMAaHBH8AAAEwCgYIKoZIzj0E
        AwIDSAAwRQIgPSrh+oG0GM4rXW5FK+nRMHhYC/NA/S8AD+d9QjpXhTgCIQCpSTul
        4L8r0ZwORTnPvuQSWC3+stPrZ8pRdZINXELUkA==
        -----END CERTIFICATE-----
      client_key: ${ENDPOINT_MTLS_TLS_CLIENT_KEY:-***}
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
  non-ascii-header:
    url: http://127.0.0.1:39337/${ENDPOINT_NON_ASCII_HEADER_URL_PATH:-***}
    transport: http
    event_types:
    - unused.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers:
      X-Team: ${ENDPOINT_NON_ASCII_HEADER_HEADERS_X_TEAM:-***}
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
  none:
    url: http://127.0.0.1:39337/${ENDPOINT_NONE_URL_PATH:-***}
    transport: http
    event_types:
    - order.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: none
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
  oauth2:
    url: http://127.0.0.1:39337/oauth2
    transport: http
    event_types:
    - oauth2.*
    filter: null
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
    oauth2:
      token_url: http://127.0.0.1:39337/oauth/token
      client_id: relay
      client_secret: ${ENDPOINT_OAUTH2_OAUTH2_CLIENT_SECRET:-***}
      scopes:
      - hooks.write
      params: {}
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
  ordered:
    url: http://127.0.0.1:39337/${ENDPOINT_ORDERED_URL_PATH:-***}
    transport: http
    event_types:
    - step.*
    filter: null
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
    ordering: key
    on_dead_letter: block
    method: POST
    description: null
  paused:
    url: http://127.0.0.1:39337/${ENDPOINT_PAUSED_URL_PATH:-***}
    transport: http
    event_types:
    - paused.event
    filter: null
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
  pinned:
    url: http://127.0.0.1:39337/${ENDPOINT_PINNED_URL_PATH:-***}
    transport: http
    event_types:
    - pinned.event
    filter: null
    transformation:
      code: 'function handler(w) { w.payload = {revision: 2}; return w }'
      variables: {}
      enabled: true
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry:
      max_seconds: 1200.0
      base_seconds: 1200.0
      window_seconds: 86400.0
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
  probes:
    url: http://127.0.0.1:39337/${ENDPOINT_PROBES_URL_PATH:-***}
    transport: http
    event_types:
    - probe.*
    filter: null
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
  pull:
    url: ''
    transport: pull
    event_types:
    - job.*
    filter: null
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
    max_age_seconds: 604800.0
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  rabbitmq:
    url: amqps://127.0.0.1/shop?exchange=events
    transport: rabbitmq
    event_types:
    - rabbitmq.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    login:
      username: relay
      password: ${ENDPOINT_RABBITMQ_LOGIN_PASSWORD:-***}
      mechanism: null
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
  recovered:
    url: http://127.0.0.1:39337/${ENDPOINT_RECOVERED_URL_PATH:-***}
    transport: http
    event_types:
    - recovered.event
    filter: null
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
  redriven:
    url: http://127.0.0.1:39337/${ENDPOINT_REDRIVEN_URL_PATH:-***}
    transport: http
    event_types:
    - redriven.event
    filter: null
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
  rejected:
    url: http://127.0.0.1:39337/${ENDPOINT_REJECTED_URL_PATH:-***}
    transport: http
    event_types:
    - rejected.event
    filter: null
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
  relay:
    url: http://127.0.0.1:39337/relay
    transport: http
    event_types:
    - order.*
    filter: null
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
  relay-rotating:
    url: http://127.0.0.1:39337/${ENDPOINT_RELAY_ROTATING_URL_PATH:-***}
    transport: http
    event_types:
    - order.paid
    filter: null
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
  replayed:
    url: http://127.0.0.1:39337/${ENDPOINT_REPLAYED_URL_PATH:-***}
    transport: http
    event_types:
    - payment.*
    filter:
      data:
        amount:
          $gte: 100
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
  retrying:
    url: http://127.0.0.1:39337/${ENDPOINT_RETRYING_URL_PATH:-***}
    transport: http
    event_types:
    - retrying.event
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry:
      max_seconds: 1200.0
      base_seconds: 1200.0
      window_seconds: 86400.0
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
  s3:
    url: s3://orders/events?region=eu-west-1
    transport: s3
    event_types:
    - s3.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_S3_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: http://127.0.0.1:39337
      role_arn: null
      use_relay_identity: null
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
  script-off:
    url: http://127.0.0.1:39337/${ENDPOINT_SCRIPT_OFF_URL_PATH:-***}
    transport: http
    event_types:
    - script-off.*
    filter: null
    transformation:
      code: function handler(w) { w.cancel = true; return w }
      variables: {}
      enabled: false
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
  skipping:
    url: http://127.0.0.1:39337/${ENDPOINT_SKIPPING_URL_PATH:-***}
    transport: http
    event_types:
    - skipping.event
    filter: null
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
    when_disabled: skip
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: POST
    description: null
  slack:
    url: slack://T0123/B0456
    transport: slack
    event_types:
    - alert.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1.0
    burst: 10
    max_in_flight: 1
    retry:
      max_seconds: 1800.0
      max_attempts: 75
      window_seconds: 86400.0
    ack: response
    signature: none
    headers: {}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    secret: ${ENDPOINT_SLACK_SECRET:-***}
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
  sns:
    url: sns://eu-west-1/123456789012/orders
    transport: sns
    event_types:
    - sns.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_SNS_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: http://127.0.0.1:39337
      role_arn: null
      use_relay_identity: null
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
  sqs:
    url: sqs://eu-west-1/123456789012/orders
    transport: sqs
    event_types:
    - sqs.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_SQS_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: http://127.0.0.1:39337
      role_arn: null
      use_relay_identity: null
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
  sqs-iso:
    url: sqs://us-iso-east-1/123456789012/orders
    transport: sqs
    event_types:
    - sqs-iso.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 1000.0
    burst: 1000
    max_in_flight: 32
    retry: null
    ack: response
    signature: relay
    headers: {}
    success_statuses: []
    metadata: {}
    aws:
      access_key_id: RELEASEDACCESSKEYID
      secret_access_key: ${ENDPOINT_SQS_ISO_AWS_SECRET_ACCESS_KEY:-***}
      endpoint_url: http://127.0.0.1:39337
      role_arn: null
      use_relay_identity: null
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
  standard:
    url: http://127.0.0.1:39337/${ENDPOINT_STANDARD_URL_PATH:-***}
    transport: http
    event_types:
    - order.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: standard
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
  standard-rotating:
    url: http://127.0.0.1:39337/${ENDPOINT_STANDARD_ROTATING_URL_PATH:-***}
    transport: http
    event_types:
    - order.paid
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 10.0
    burst: 20
    max_in_flight: 32
    retry: null
    ack: response
    signature: standard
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
  stays-paused:
    url: http://127.0.0.1:39337/${ENDPOINT_STAYS_PAUSED_URL_PATH:-***}
    transport: http
    event_types:
    - stays-paused.event
    filter: null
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
  stripe:
    url: http://127.0.0.1:39337/${ENDPOINT_STRIPE_URL_PATH:-***}
    transport: http
    event_types:
    - order.*
    filter: null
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
  stripe-rotating:
    url: http://127.0.0.1:39337/${ENDPOINT_STRIPE_ROTATING_URL_PATH:-***}
    transport: http
    event_types:
    - order.paid
    filter: null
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
  telegram:
    url: telegram://-1001
    transport: telegram
    event_types:
    - alert.*
    filter: null
    transformation: null
    channels: []
    uid: null
    rate_per_second: 0.33
    burst: 10
    max_in_flight: 1
    retry:
      max_seconds: 1800.0
      max_attempts: 75
      window_seconds: 86400.0
    ack: response
    signature: none
    headers: {}
    success_statuses: []
    metadata: {}
    tls: null
    oauth2: null
    secret: ${ENDPOINT_TELEGRAM_SECRET:-***}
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
  throwing:
    url: http://127.0.0.1:39337/${ENDPOINT_THROWING_URL_PATH:-***}
    transport: http
    event_types:
    - throwing.event
    filter: null
    transformation:
      code: 'function handler(w) { w.payload = {fixed: true}; return w }'
      variables: {}
      enabled: true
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
  unordered:
    url: http://127.0.0.1:39337/${ENDPOINT_UNORDERED_URL_PATH:-***}
    transport: http
    event_types:
    - unordered.*
    filter: null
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
  url-token:
    url: http://127.0.0.1:39337/${ENDPOINT_URL_TOKEN_URL_PATH:-***}
    transport: http
    event_types:
    - secured.*
    filter: null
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
    success_statuses:
    - 200
    metadata:
      team: billing
    tls: null
    oauth2: null
    adaptive_concurrency: false
    timeout_seconds: null
    retry_on: any
    max_age_seconds: null
    disable_after_seconds: null
    when_disabled: hold
    breaker_holds: all
    ordering: none
    on_dead_letter: block
    method: PUT
    description: Has a credential in its URL
  variables:
    url: http://127.0.0.1:39337/${ENDPOINT_VARIABLES_URL_PATH:-***}
    transport: http
    event_types:
    - variables.*
    filter: null
    transformation:
      code: function handler(w) { w.headers['X-Token'] = w.env.TOKEN; return w }
      variables:
        TOKEN: ${ENDPOINT_VARIABLES_TRANSFORMATION_VARIABLES_TOKEN:-***}
      enabled: true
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
  billing:
    auth:
    - hmac
    type_from: null
  forward-github:
    provider: github
    secret: ${SOURCE_FORWARD_GITHUB_SECRET:-***}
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
  forward-narrowed:
    provider: token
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
  forward-plain:
    provider: token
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
  forward-retyped:
    provider: token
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
  forward-stripe:
    provider: stripe
    secret: ${SOURCE_FORWARD_STRIPE_SECRET:-***}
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
  forward-widened:
    provider: token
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
  till:
    auth:
    - bearer
    type_from: null
  vendor:
    auth:
    - bearer
    type_from: header:X-Topic
  warehouse:
    auth:
    - mtls
    certificate_subject: warehouse.test
    type_from: null
