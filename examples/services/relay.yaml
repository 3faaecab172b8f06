schemas:
  invoice.paid/v3:
    type: object
    required: [invoice, amount, currency]
    properties:
      amount: {type: integer}

sources:
  billing-api:
    auth: [mtls, hmac]
    certificate_subject: billing.example.com
    event_types: [invoice.*]

endpoints:
  ledger-writer: &consumer
    url: http://127.0.0.1:${LEDGER_PORT}/events
    event_types: [invoice.paid]
    ack: explicit
    retry_on: any
    signature: standard
    send_envelope: true
  analytics-sink:
    <<: *consumer
    url: http://127.0.0.1:${ANALYTICS_PORT}/events
    event_types: ["*"]
  email-receipts:
    <<: *consumer
    url: http://127.0.0.1:${EMAIL_PORT}/events
