# Point this terminal at the example's Relay, as its admin. In the clone, run `source examples/services/env.sh`.

export SERVICES_DIR="$PWD/.relay-services"
export PATH="$PWD/.venv/bin:$PWD/examples/services/bin:$PATH" PYTHONPATH="$PWD/clients/python/src"
export LEDGER_PORT="${LEDGER_PORT:-9001}" ANALYTICS_PORT="${ANALYTICS_PORT:-9002}" EMAIL_PORT="${EMAIL_PORT:-9003}"
export RELAY_BIND="${RELAY_BIND:-127.0.0.1:8080}"
export RELAY_URL="https://127.0.0.1:${RELAY_BIND##*:}" SSL_CERT_FILE="$SERVICES_DIR/ca.pem"
export RELAY_API_KEY="$(cat "$SERVICES_DIR/admin-key")"
