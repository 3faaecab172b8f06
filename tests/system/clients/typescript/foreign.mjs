// Every call to a server that is not Relay fails. FOREIGN maps each server's name to its URL.
import assert from "node:assert/strict";

import { APIError, Relay } from "relay-webhooks-client";

for (const [name, url] of Object.entries(JSON.parse(process.env.FOREIGN))) {
  const relay = new Relay(url);
  const calls = [
    () => relay.customers.delete("ada"),
    () => relay.customers.put("ada"),
    () => relay.endpoints.list().next(),
    () => relay.send("a", {}),
    () => relay.sendBatch([{ type: "a", payload: {} }]),
    () => relay.consume("ep_1", () => {}),
    () => relay.request("GET", "/v1/receipts/{id}/payload", { path: { id: "rcp_1" } }),
  ];
  const isExpected = (error) =>
    error instanceof APIError && error.status !== 404 && error.message.includes("/login") === (name === "redirect");
  for (const call of calls) await assert.rejects(call, isExpected, `${name}: ${call}`);
}

const relay = new Relay(process.env.RELAY_URL, undefined, { tenant: process.env.RELAY_TENANT });
const { receipt_id: id } = await relay.send("page", "<p>", { contentType: "text/html" });
assert.equal(new TextDecoder().decode(await relay.request("GET", "/v1/receipts/{id}/payload", { path: { id } })), "<p>");

// Another API's `id` or `data` is neither a deletion nor a batch's results.
globalThis.fetch = async ({ url }) => Object.defineProperty(Response.json({ id: "a", data: [{}] }), "url", { value: url });
await assert.rejects(relay.customers.delete("ada"), APIError);
await assert.rejects(relay.sendBatch([{ type: "a", payload: {} }]), APIError);

// A receipt proves a publish, even if a proxy removes `Relay-Version`.
const receipt = { receipt_id: "rcp_1" };
globalThis.fetch = async ({ url }) => {
  const body = url.includes("/batch") ? { data: [receipt] } : receipt;
  return Object.defineProperty(Response.json(body), "url", { value: url });
};
assert.deepEqual(await relay.send("a", {}), receipt);
assert.deepEqual(await relay.sendBatch([{ type: "a", payload: {} }]), [receipt]);
await assert.rejects(relay.receipts.get("rcp_1"), /Relay-Version/);

// An application's mock needs no more than the one response.
const responses = [new Response(null, { status: 204 }), Response.json({ uid: "ada" })];
globalThis.fetch = async () => responses.shift();
await relay.customers.delete("ada");
assert.deepEqual(await relay.customers.put("ada"), { uid: "ada" });
