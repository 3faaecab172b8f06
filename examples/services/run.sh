#!/usr/bin/env bash
# Start Relay and three consumers, publish an invoice, and print its receipt. `make run-services` runs this.
set -euo pipefail

stop() {
    trap '' INT TERM HUP
    kill $(jobs -p) 2> /dev/null || true # You may have stopped one yourself.
    wait
}
trap stop EXIT
trap 'echo; echo Stopping; exit 0' INT TERM HUP

# Wait until the last background job logs TEXT to FILE, and fail if it exits first or takes five minutes.
wait_for() {
    local deadline=$((SECONDS + 300))
    until grep -qs "$1" "$2"; do
        kill -0 $! 2> /dev/null || return 1
        ((SECONDS < deadline)) || { echo "$2 does not show $1 after five minutes." >&2; return 1; }
        sleep 0.1
    done
}

# Show a command's warnings only if it fails. They ask for the credentials that this script goes on to create.
quietly() { "$@" 2> warnings.log || { cat warnings.log >&2; return 1; }; }
secret_of() { quietly "$@" --json | python -c 'import json, sys; print(json.load(sys.stdin)["secret"])'; }
save() { (umask 077 && printf '%s\n' "${@:2}" > "$1"); }

start_relay() {
    echo "Starting Relay with three database servers. Its log is .relay-services/relay.log."
    issue-certificate relay IP:127.0.0.1
    rm -f relay.log
    set -m # Keep Ctrl-C from reaching Relay too, because a second signal would force it to stop.
    # The three servers share one disk here, so a commit gets more time than the default 250 ms.
    RELAY_TLS_CERT=relay.pem RELAY_TLS_KEY=relay.key RELAY_TLS_CLIENT_CA=ca.pem \
        RELAY_INITIAL_API_KEY=$RELAY_API_KEY RELAY_JOURNAL_TIMEOUT_MS=5000 \
        relay up --dev --replicas 3 --data data < /dev/null > relay.log 2>&1 &
    set +m
    wait_for '"running"' relay.log || { cat relay.log >&2; exit 1; }
}

start_consumer() {
    local name=$1 port=$2 secret key
    if [ ! -s "$name.env" ]; then
        secret=$(secret_of relay endpoints rotate-secret "$name" --overlap 0 --force)
        key=$(secret_of relay keys create "$name" --scope consume --endpoint "$name")
        save "$name.env" "WEBHOOK_SECRET=$secret" "RELAY_API_KEY=$key"
    fi
    rm -f "$name.log"
    run-as "$name" python "$example/consumer.py" "$name" --port "$port" > >(tee "$name.log") &
    echo $! > "$name.pid"
    wait_for listening "$name.log"
}

publish() {
    local secret
    issue-certificate billing-api DNS:billing.example.com
    if [ ! -s billing-api.env ]; then
        secret=$(secret_of relay sources rotate-secret billing-api --force)
        save billing-api.env RELAY_SOURCE=billing-api "RELAY_SOURCE_SECRET=$secret" \
            'RELAY_CLIENT_CERT=$SERVICES_DIR/billing-api.pem' 'RELAY_CLIENT_KEY=$SERVICES_DIR/billing-api.key'
    fi
    run-as billing-api python "$example/billing_api.py" "$@"
}

mkdir -p .relay-services
chmod 700 .relay-services # It holds secrets, including those that you add by hand.
[ -s .relay-services/admin-key ] || save .relay-services/admin-key "rlk_$(openssl rand -hex 32)"
example=$PWD/examples/services
source "$example/env.sh"
cd "$SERVICES_DIR"

start_relay
echo "Applying examples/services/relay.yaml"
quietly relay apply "$example/relay.yaml" > /dev/null
start_consumer ledger-writer "$LEDGER_PORT"
start_consumer analytics-sink "$ANALYTICS_PORT"
start_consumer email-receipts "$EMAIL_PORT"
echo
publish evt_7Q2M9KXD in_5521
relay events show evt_7Q2M9KXD --watch --timeout 60 > /dev/null
echo
relay events show evt_7Q2M9KXD --text
printf '\nRelay is running at %s. Press Ctrl-C to stop.\n' "$RELAY_URL"
wait
