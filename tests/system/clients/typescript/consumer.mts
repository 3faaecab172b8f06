// A user's program, which is compiled against the installed package. It exits with an error if an assertion fails.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import { APIError, InvalidSignature, Relay, verify } from "relay-webhooks-client";

const relay = new Relay(process.env.RELAY_URL!);
const sent = await relay.send("ts.sent", { n: 1 }, { idempotencyKey: "ts-1", orderingKey: "k", subject: "Zoë" });
assert.deepEqual(await relay.send("ts.sent", { n: 1 }, { idempotencyKey: "ts-1" }), sent);
await assert.rejects(
  relay.send("ts.sent", { n: 2 }, { idempotencyKey: "ts-1" }),
  (error) => error instanceof APIError && error.code === "idempotency_key_reused",
);
assert.deepEqual(await relay.send("ts.sent", await new Blob(['{"n":1}']).arrayBuffer(), { idempotencyKey: "ts-1" }), sent);
await assert.rejects(relay.send("ts.sent", NaN), TypeError);
const results = await relay.sendBatch(["ts.sent", "not a type", "ts.sent"].map((type) => ({ type, payload: null })), { returnErrors: true });
assert.deepEqual(results.map((each) => "error" in each), [false, true, false]);

const ids: string[] = [];
for await (const receipt of relay.paginate("/v1/receipts", { query: { type: "ts.sent", limit: 1 } })) {
  ids.push(receipt.receipt_id);
}
assert.equal(new Set(ids).size, 3);
const receipt = await relay.request("GET", "/v1/receipts/{id}", { path: { id: sent.receipt_id } });
assert.equal(receipt.type, "ts.sent");
const endpoint = await relay.request("POST", "/v1/endpoints", { body: { transport: "pull", name: "ts" } });
await relay.request("DELETE", "/v1/endpoints/{id}", { path: { id: endpoint.id } });
// @ts-expect-error The field does not exist.
assert.equal(receipt.missing, undefined);
// @ts-expect-error The route is not a list.
relay.paginate("/v1/receipts/{id}");

const attempts: { request: string; at: number }[] = [];
const flaky = createServer(async (request, response) => {
  attempts.push({ request: `${request.headers["idempotency-key"]} ${await text(request)}`, at: performance.now() });
  if (attempts.length === 1) request.socket.destroy();
  else response.writeHead(attempts.length === 2 ? 503 : 202, { "Retry-After": "1", Connection: "close" }).end('{"receipt_id":"rcp_1"}');
}).listen(0, "127.0.0.1");
await once(flaky, "listening");
await new Relay(`http://127.0.0.1:${(flaky.address() as AddressInfo).port}`).send("a", { toJSON: Math.random });
flaky.close();
assert.equal(new Set(attempts.map((each) => each.request)).size, 1);
assert.ok(attempts[2].at - attempts[1].at >= 990);

for (const [hex, headers, secret, isValid, options] of JSON.parse(readFileSync("signed.json", "utf8"))) {
  for (const given of [headers, new Headers(headers)]) {
    const check = () => verify(Buffer.from(hex, "hex"), given, secret, options);
    if (isValid) check();
    else assert.throws(check, InvalidSignature);
  }
}
