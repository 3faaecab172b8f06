// A POST that creates something is retried under one key. POSTS maps each route to whether it honors a key.
import assert from "node:assert/strict";
import { test } from "node:test";

import { APIError, Relay } from "relay-webhooks-client";

const relay = new Relay(process.env.RELAY_URL, undefined, { tenant: process.env.RELAY_TENANT });
const realFetch = globalThis.fetch;

test("exactly the POSTs that honor a key get one", async (t) => {
  const fetch = t.mock.method(globalThis, "fetch", async () => Response.json({}, { status: 400 }));
  for (const [route, honorsKey] of Object.entries(JSON.parse(process.env.POSTS))) {
    await assert.rejects(relay.request("POST", route, { path: { id: "x", type: "x", version: "x", token: "x" } }), APIError);
    const [request] = fetch.mock.calls.at(-1).arguments;
    assert.equal(request.headers.has("Idempotency-Key"), honorsKey, route);
  }
});

test("a creation whose response is lost happens once", async (t) => {
  const fetch = t.mock.method(globalThis, "fetch", realFetch);
  fetch.mock.mockImplementationOnce(async (request) => {
    await realFetch(request);
    throw new TypeError("The connection was reset.");
  });
  const created = await relay.endpoints.create({ transport: "pull" });
  const { data } = await relay.request("GET", "/v1/endpoints");
  assert.deepEqual(data.map(({ id }) => id), [created.id]);
});

test("a failed creation can be repeated with its error's key", async (t) => {
  const impatient = new Relay(process.env.RELAY_URL, undefined, { tenant: process.env.RELAY_TENANT, maxRetries: 0 });
  const fetch = t.mock.method(globalThis, "fetch", realFetch);
  let first;
  fetch.mock.mockImplementationOnce(async (request) => {
    first = await (await realFetch(request)).json();
    throw new TypeError("The connection was reset.");
  });
  const { idempotencyKey } = await impatient.endpoints.create({ transport: "pull" }).catch((error) => error);
  assert.equal((await impatient.endpoints.create({ transport: "pull" }, { idempotencyKey })).id, first.id);
  await assert.rejects(relay.request("GET", "/v1/endpoints", { idempotencyKey }), TypeError);
});
