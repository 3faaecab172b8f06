// The typed calls, from a customer's sign-up to its deletion.
import assert from "node:assert/strict";

import { Relay } from "relay-webhooks-client";

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

const relay = new Relay(process.env.RELAY_URL!, undefined, { tenant: process.env.RELAY_TENANT });
const notFound = { code: "not_found" };

const customer = await relay.customers.put("cus_1", { name: "Shop" });
assert.equal((await relay.customers.put("cus_1")).name, "Shop");
assert.equal((await relay.customers.get("cus_1")).id, customer.id);
await relay.customers.put("cus_2");
assert.deepEqual((await all(relay.customers.list({ limit: 1 }))).map((each) => each.uid).sort(), ["cus_1", "cus_2"]);
assert.ok((await relay.portalSessions.create("cus_1")).token);

const eventType = await relay.eventTypes.put("orders/create", { example: { id: 1 } });
assert.deepEqual(await relay.eventTypes.get("orders/create"), eventType);
assert.deepEqual(await all(relay.eventTypes.list()), [eventType]);

const options = { tenant: customer.id };
const { id, secret } = await relay.endpoints.create({ url: `${process.env.RELAY_URL}/hook` }, options);
await relay.endpoints.update(id, { description: "Orders" }, options);
assert.equal((await relay.endpoints.get(id, options)).description, "Orders");
assert.deepEqual((await all(relay.endpoints.list({}, options))).map((each) => each.id), [id]);
assert.equal((await relay.endpoints.secret(id, options)).secret, secret);
assert.notEqual((await relay.endpoints.rotateSecret(id, {}, options)).secret, secret);
assert.equal((await relay.endpoints.pause(id, options)).state, "paused");
assert.equal((await relay.endpoints.disable(id, options)).state, "disabled");
assert.equal((await relay.endpoints.resume(id, options)).state, "active");

const { receipt_id } = await relay.endpoints.test(id, { type: "orders/create" }, options);
assert.equal((await relay.receipts.get(receipt_id, options)).type, "orders/create");
assert.equal((await all(relay.receipts.list({ type: "orders/create" }, options))).length, 1);
assert.equal((await relay.receipts.get(receipt_id, { tenant: "*" })).tenant, customer.id);
assert.equal((await all(relay.receipts.list({ type: "orders/create" }, { tenant: "*" }))).length, 1);
assert.deepEqual((await all(relay.endpoints.deliveries(id, {}, options))).map((each) => each.receipt_id), [receipt_id]);
assert.equal((await relay.receipts.cancel({ receipt_ids: [receipt_id] }, options)).count, 1);
assert.equal((await relay.receipts.uncancel({ receipt_ids: [receipt_id] }, options)).count, 1);
assert.deepEqual(await all(relay.endpoints.deliveries(id, { state: "canceled" }, options)), []);
const consumer = (await relay.endpoints.get(id, options)).name;
assert.equal((await relay.receipts.ack(receipt_id, { consumer, manual: true }, options)).endpoint_id, id);

await relay.endpoints.delete(id, options);
assert.deepEqual(await all(relay.endpoints.list({}, options)), []);
await relay.eventTypes.delete("orders/create");
await assert.rejects(relay.eventTypes.get("orders/create"), notFound);
await relay.customers.delete("cus_1");
await assert.rejects(relay.customers.get("cus_1"), notFound);
// @ts-expect-error The field does not exist.
await assert.rejects(relay.endpoints.create({ address: "" }), { code: "invalid" });
