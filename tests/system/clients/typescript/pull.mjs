// How `consume` treats its leases.
import assert from "node:assert/strict";

import { Relay } from "relay-webhooks-client";

const relay = new Relay(process.env.RELAY_URL, undefined, { tenant: process.env.RELAY_TENANT });
const { id } = await relay.endpoints.create({ transport: "pull", event_types: ["pulled"], retry: { base_seconds: 0.01 } });
const call = (action, body) => relay.request("POST", `/v1/endpoints/{id}/${action}`, { path: { id }, body });

/** Receive and acknowledge messages as another consumer. Return each as `payload:attempt`. */
async function take(count) {
  const taken = [];
  while (taken.length < count) {
    const { data } = await call("receive", { wait_seconds: 25 });
    assert.ok(data.length);
    await call("ack", { leases: data.map((item) => item.lease) });
    taken.push(...data.map((item) => `${atob(item.payload_base64)}:${item.attempt}`));
  }
  return taken.sort();
}

/** Consume the new messages 0, 1 and 2 until the handler stops the loop. */
async function consume(handler, options) {
  await relay.sendBatch([0, 1, 2].map((payload) => ({ type: "pulled", payload })));
  const [controller, seen, errors] = [new AbortController(), [], []];
  const handle = (message) => handler(seen.push(`${message.json()}:${message.attempt}`), () => controller.abort());
  await relay.consume(id, handle, { signal: controller.signal, onError: (error) => errors.push(error), ...options });
  return { seen: seen.sort(), errors };
}

// A failed message is retried, and aborting ends a waiting poll.
const failure = new Error("failed");
const retried = await consume((count, stop) => {
  if (count === 1) throw failure;
  if (count === 4) setTimeout(stop, 200);
});
assert.deepEqual(retried, { seen: ["0:1", "0:2", "1:1", "2:1"], errors: [failure] });

// A nack names the error's class. It still counts at a gateway that rejects the field as unknown, as 0.14.0 does.
for (const [field, response] of [['"reason"', "RangeError"], ['"reazon"', ""]]) {
  const renaming = async (request, init) => fetch(request, { ...init, body: (await request.text()).replace('"reason"', field) });
  const client = new Relay(process.env.RELAY_URL, undefined, { tenant: process.env.RELAY_TENANT, fetch: renaming });
  await relay.send("pulled", 0);
  const controller = new AbortController();
  const failOnce = (message) => (message.attempt === 1 ? new Array(-1) : controller.abort(message));
  await client.consume(id, failOnce, { signal: controller.signal, onError() {} });
  const path = { id: controller.signal.reason.delivery_id };
  const { attempts } = await relay.request("GET", "/v1/deliveries/{id}", { path });
  assert.deepEqual([attempts[0].error_class, attempts[0].snippet], [null, response]);
}

// Aborting acknowledges the finished message and releases the others.
assert.deepEqual(await consume((_, stop) => stop()), { seen: ["0:1"], errors: [] });
assert.deepEqual(await take(2), ["1:1", "2:1"]);

// A hung handler releases its batch, and later loses its own lease.
let taken;
const hang = (_, stop) => take(3).then((items) => (taken = items)).finally(stop);
await consume(hang, { visibilitySeconds: 2, maxHandlerSeconds: 1 });
assert.deepEqual(taken, ["0:2", "1:1", "2:1"]);

// Leases that expired behind a blocked event loop are not used.
const block = (count, stop) => {
  if (count === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2100);
  if (count === 3) stop();
};
assert.deepEqual((await consume(block, { visibilitySeconds: 2 })).seen, ["0:1", "1:2", "2:2"]);

// Large integers keep their digits, or fail on a runtime whose reviver gets no source text.
const numbers = [9007199254740993n, -9007199254740993n, Number.MAX_SAFE_INTEGER, 1e21, 0.1, "9007199254740993"];
await relay.send("pulled", numbers);
const received = new AbortController();
await relay.consume(id, (message) => received.abort(message), { signal: received.signal });
assert.deepEqual(received.signal.reason.json(), numbers);
const { parse } = JSON;
JSON.parse = (text, reviver) => parse(text, (key, value) => reviver(key, value));
assert.throws(received.signal.reason.json, RangeError);
JSON.parse = parse;

await relay.endpoints.delete(id);
await assert.rejects(relay.consume(id, assert.fail), { status: 404 });
