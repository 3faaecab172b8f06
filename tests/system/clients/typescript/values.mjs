// Each value reaches Relay's journal with its content, or the call fails.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { Readable } from "node:stream";
import { test } from "node:test";
import { inspect } from "node:util";
import { runInNewContext as foreign } from "node:vm";

import { Relay, verify } from "relay-webhooks-client";

const { RELAY_URL: url, RELAY_TENANT: tenant } = process.env;
const connect = (options) => new Relay(url, undefined, { tenant, ...options });
const relay = connect();

async function stored({ receipt_id }) {
  return (await fetch(`${url}/v1/receipts/${receipt_id}/payload`, { headers: { "Relay-Tenant": tenant } })).text();
}

async function assertSentAs(payload, expected, options, client = relay) {
  assert.equal(await stored(await client.send("a", payload, options)), expected);
  assert.equal(await stored((await client.sendBatch([{ type: "a", payload, ...options }]))[0]), expected);
}

class Money {
  #cents = 1990n;
  get cents() {
    return this.#cents;
  }
}

test("values that JSON.stringify handles keep their bytes", async () => {
  const shared = { b: 1, 2: -0, a: 1e21 };
  const values = [
    [null, true, 'é"\n\ud800', shared, shared, [undefined, , 1], JSON.parse('{"__proto__":1}')],
    [{ absent: undefined }, { id: 1, save() {} }, { key: { toJSON: (key) => key } }, Object(1), Object("a")],
    [new Date(0), new URL(url), Buffer.from("a"), Object.create(null), new Proxy({ a: 1 }, {}), JSON.rawJSON("1.10")],
    [new (class Empty {})(), Object.assign(new Money(), { id: 1 }), foreign("({ a: [{}], b: new Date(0) })")],
    "text",
  ];
  for (const value of values) await assertSentAs(value, JSON.stringify(value));
});

test("BigInt, Set, Map and Error keep their content, from any realm", async () => {
  const create = () => [9007199254740993n, new Set(["b", "a"]), new Map([[1n, new Set()]]), new RangeError("no", { cause: "secret" })];
  for (const value of [create(), foreign(`(${create})()`)]) {
    await assertSentAs(value, '[9007199254740993,["b","a"],{"1":[]},{"name":"RangeError","message":"no"}]');
  }
});

test("a value without a JSON form throws", async () => {
  const circular = [];
  circular.push(circular);
  const anywhere = [
    ...[NaN, -Infinity, Object(NaN), new Date(NaN), Symbol(), () => 1, circular, /a/, Promise.resolve(1)],
    ...[new Money(), new (class { #id = 1; })(), new WeakMap(), [1].values(), Readable.from([]), new Float32Array(1)],
    ...[new Headers({ a: "1" }), new FormData(), new Response("1"), new Map([[{}, 1]]), new Map([[1, 1], ["1", 2]])],
    ...foreign("[/a/, new Date(NaN), Promise.resolve(1)]"),
  ];
  const bytes = new Uint8Array(1);
  const nested = [bytes, bytes.buffer, new DataView(bytes.buffer), new Blob(["1"]), new URLSearchParams("a=1")];
  for (const payload of [...anywhere, ...[...anywhere, ...nested].flatMap((each) => [[each], { each }])]) {
    await assert.rejects(relay.send("a", payload), TypeError, inspect(payload));
    await assert.rejects(relay.sendBatch([{ type: "a", payload }]), TypeError, inspect(payload));
  }
  await assert.rejects(relay.send("a", undefined), TypeError);
});

test("an encoder converts values, or leaves them to the client", async () => {
  const encoder = (value) => (value instanceof Money ? value.cents : value instanceof Date ? +value : undefined);
  await assertSentAs([new Set([new Money()]), new Date(5)], "[[1990],5]", {}, connect({ encoder }));
  await assert.rejects(connect({ encoder: (value) => value }).send("a", new Money()), TypeError);
});

test("bytes and text arrive unchanged", async () => {
  const { buffer } = new TextEncoder().encode("[12]");
  for (const payload of [new DataView(buffer, 1, 2), new Blob(["12"]), foreign("new Uint8Array([49, 50]).buffer")]) {
    assert.equal(await stored(await relay.send("a", payload)), "12");
  }
  assert.equal(await stored(await relay.send("a", "<é/>", { contentType: "application/xml" })), "<é/>");
  assert.equal(await stored(await relay.send("a", "a", { contentType: "application/ld+json" })), '"a"');
  assert.equal(await stored(await relay.send("a", new URLSearchParams({ a: "b c" }))), "a=b+c");
  for (const [payload, contentType] of [[{}, "text/xml"], ["é", "text/csv; charset=latin1"], ["\ud800", "text/csv"]]) {
    await assert.rejects(relay.send("a", payload, { contentType }), TypeError);
  }
});

test("null options are absent, except a batch event's tenant", async () => {
  const names = ["idempotencyKey", "orderingKey", "subject", "contentType", "schema", "envelope", "timestamp", "signal"];
  for (const options of [null, Object.fromEntries(names.map((name) => [name, null]))]) await assertSentAs(1, "1", options);
  const { results } = await relay.sendBatch([{ type: "a", payload: 1, tenant: null }, { type: "a" }], null).catch((error) => error);
  assert.deepEqual(results.map((each) => each.error.code), ["malformed", "malformed"]);
});

test("a batch throws with every result, unless errors are returned", async () => {
  const events = ["a", "not a type"].map((type) => ({ type, payload: 1, idempotencyKey: crypto.randomUUID() }));
  const error = await relay.sendBatch(events).catch((error) => error);
  assert.deepEqual([error.name, error.status, error.retryable, error.problem.index], ["BatchError", 400, false, 1]);
  assert.deepEqual(error.results.map((each) => each.error.code), ["overloaded", "malformed"]);
  // Another payload with the first key would be a conflict, if Relay had stored that event.
  const results = await relay.sendBatch(events.map((event) => ({ ...event, payload: 2 })), { returnErrors: true });
  assert.deepEqual(results.map((each) => "error" in each), [false, true]);
});

test("a partly limited batch without IDs is not repeated", async () => {
  const { id: tenant } = await relay.customers.put(crypto.randomUUID(), { limits: { events_per_second: 0.05 } });
  const event = { type: "a", payload: 1 };
  const { problem } = await relay.request("POST", "/v1/events/batch", { body: [event, event], tenant }).catch((error) => error);
  assert.deepEqual(problem.data?.map((each) => "error" in each), [false, true], problem.detail);
  const impatient = connect({ maxRetries: 0 });
  await assert.rejects(impatient.sendBatch([event, { ...event, tenant }]), { name: "BatchError", status: 429, retryable: true });
  await assert.rejects(impatient.sendBatch([event], { tenant }), { name: "APIError", status: 429, retryable: true });
  const results = await impatient.sendBatch([{ type: "a" }, event], { tenant, returnErrors: true });
  assert.deepEqual(results.map((each) => each.error.code), ["malformed", "rate_limited"]);
});

test("a signature header can come as several lines", () => {
  const key = Buffer.alloc(24, 7);
  const timestamp = String(Math.floor(Date.now() / 1000));
  const valid = `v1,${createHmac("sha256", key).update(`id.${timestamp}.{}`).digest("base64")}`;
  const common = [["webhook-id", "id"], ["webhook-timestamp", timestamp]];
  for (const lines of [[valid, "v1,b3RoZXI="], ["v1,b3RoZXI=", valid]]) {
    const pairs = [...common, ...lines.map((line) => ["Webhook-Signature", line])];
    const withValue = (value) => ({ ...Object.fromEntries(common), "webhook-signature": value });
    for (const headers of [pairs, [...pairs, ...common], new Headers(pairs), withValue(lines), withValue(lines.join())]) {
      verify("{}", headers, `whsec_${key.toString("base64")}`);
      assert.throws(() => verify("[]", headers, `whsec_${key.toString("base64")}`), { name: "InvalidSignature" });
    }
  }
});

test("a delivery time reaches Relay, and needs a time zone", async () => {
  await assertSentAs(1, "1", { deliverAt: new Date(Date.now() + 60_000) });
  const deliverAt = "9000-01-01T00:00:00+01:00";
  await assert.rejects(relay.send("a", 1, { deliverAt }), { code: "malformed" });
  await assert.rejects(relay.sendBatch([{ type: "a", payload: 1, deliverAt }]), { code: "malformed" });
  await assert.rejects(relay.send("a", 1, { deliverAt: "2026-01-01T00:00:00" }), TypeError);
});

test("channels reach Relay, and must be an array of names", async () => {
  for (const channels of [["v1", "v2"], [], null]) {
    const batch = await relay.sendBatch([{ type: "a", payload: 1, channels }]);
    for (const { receipt_id } of [await relay.send("a", 1, { channels }), ...batch]) {
      assert.deepEqual((await relay.receipts.get(receipt_id)).channels, channels ?? []);
    }
  }
  for (const channels of ["v1", ["v1,v2"], [undefined]]) await assert.rejects(relay.send("a", 1, { channels }), TypeError);
  await assert.rejects(relay.send("a", 1, { channels: [""] }));
});

test("an envelope has repeatable bytes", async () => {
  const expected = '{"type":"a","timestamp":"1970-01-01T00:00:00.000Z","data":1}';
  await assertSentAs(1, expected, { envelope: true, timestamp: new Date(0) });
  const options = { envelope: true, idempotencyKey: "envelope", timestamp: "1970-01-01T00:00:00.000Z" };
  for (const payload of [1, Buffer.from("1")]) assert.equal(await stored(await relay.send("a", payload, options)), expected);
  for (const timestamp of [undefined, new Date(NaN), 5, "2026-01-01T00:00:00", "2026-02-30T00:00:00Z"]) {
    await assert.rejects(relay.send("a", 1, { ...options, timestamp }), TypeError);
  }
  await assert.rejects(relay.send("a", Buffer.from('1,"type":"b"'), options), TypeError);
});

test("an error has the options that repeat an envelope", async (t) => {
  const real = fetch;
  let first;
  const loseResponse = async (request) => {
    first = await (await real(request)).json();
    throw new TypeError("fetch failed");
  };
  t.mock.method(globalThis, "fetch", loseResponse, { times: 1 });
  const { idempotencyKey, timestamp } = await connect({ maxRetries: 0 }).send("a", 1, { envelope: true }).catch((error) => error);
  assert.deepEqual(await relay.send("a", 1, { envelope: true, idempotencyKey, timestamp }), first);
});

test("schema selects a version", async () => {
  for (const [version, type] of [["v1", "number"], ["v2", "string"]]) {
    await relay.request("PUT", "/v1/schemas/{type}/{version}", { path: { type: "b", version }, body: { type } });
  }
  await assert.rejects(relay.send("b", 1), { code: "schema_violation" });
  await relay.send("b", 1, { schema: "b/v1" });
  assert.equal(await stored((await relay.sendBatch([{ type: "b", payload: 1, schema: "v1" }]))[0]), "1");
});

test("a corrupted body is sent again, as it was at the call", async (t) => {
  const real = fetch;
  const corrupt = (request) => real(new Request(request, { body: "[]" }));
  t.mock.method(globalThis, "fetch", corrupt, { times: 2 });
  await assert.rejects(connect({ maxRetries: 0 }).sendBatch([{ type: "a", payload: 1 }]), { code: "digest_mismatch" });
  const buffer = Buffer.from("11");
  const sending = relay.send("a", buffer);
  buffer.fill("2");
  assert.equal(await stored(await sending), "11");
});

test("a signal ends the wait for a retry", async (t) => {
  t.mock.method(globalThis, "fetch", async () => new Response("", { status: 503, headers: { "Retry-After": "60" } }));
  await assert.rejects(relay.send("a", 1, { signal: AbortSignal.timeout(20) }), { name: "AbortError" });
});

test("the typed calls do not hide a subclass's members", () => {
  class Shop extends Relay {
    receipts = "field";
    endpoints() {
      return "method";
    }
  }
  const shop = new Shop(url);
  assert.deepEqual([shop.receipts, shop.endpoints(), typeof shop.customers.put], ["field", "method", "function"]);
});

test("an unknown option throws, and nothing is sent", async (t) => {
  const { mock } = t.mock.method(globalThis, "fetch", async () => Response.json({ data: [] }));
  const calls = {
    maxRetries: async () => connect({ max_retries: 1 }),
    idempotencyKey: () => relay.send("a", 1, { idempotency_key: "k" }),
    created_at: () => relay.send("a", 1, { created_at: 2 }),
    orderingKey: () => relay.sendBatch([{ type: "a", payload: 1, orderngKey: "k" }]),
    signal: () => relay.sendBatch([], { singal: AbortSignal.abort() }),
    tenant: async () => relay.receipts.list({}, { tennant: "x" }).next(),
    query: async () => relay.endpoints.list({}, { query: { limit: 1 } }).next(),
    body: () => relay.request("POST", "/v1/endpoints", { json: {} }),
    waitSeconds: () => relay.consume("ep_1", () => {}, { wait_seconds: 1 }),
  };
  for (const [name, call] of Object.entries(calls)) {
    await assert.rejects(call, { name: "TypeError", message: new RegExp(`\`${name}\``) });
  }
  assert.equal(mock.callCount(), 0);
});

test("options in place of the API key throw", () => {
  assert.throws(() => new Relay(url, { apiKey: "key" }), TypeError);
});

test("only the typed calls that manage customers ignore a default uid", async (t) => {
  const { mock } = t.mock.method(globalThis, "fetch", async () => Response.json({ data: [] }));
  const client = connect({ tenant: "a" });
  for (const method of ["put", "get", "delete"]) await client.customers[method]("b");
  await client.customers.list().next();
  await client.portalSessions.create("b");
  await client.endpoints.list().next();
  await client.request("GET", "/v1/tenants");
  const tenants = mock.calls.map((call) => call.arguments[0].headers.get("Relay-Tenant"));
  assert.deepEqual(tenants, [null, null, null, null, null, "a", "a"]);
});

test("JSON text is sent as a string, with one warning for its type", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  await relay.send("text", "[INFO] started");
  for (const text of ["{}", "[1]"]) assert.equal(await stored(await relay.send("twice", text)), `"${text}"`);
  await relay.sendBatch([{ type: "twice.batch", payload: "{}" }]);
  assert.equal(mock.callCount(), 2);
});
