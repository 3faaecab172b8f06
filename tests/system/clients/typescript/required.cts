// A CommonJS program that also loads the ES modules.
import assert from "node:assert/strict";
import { test } from "node:test";

import { APIError, InvalidSignature, Relay, RelayError, verify } from "relay-webhooks-client";
import { verifyAsync } from "relay-webhooks-client/web";

test("errors and types are shared between the formats", async () => {
  const imported = await import("relay-webhooks-client");
  new imported.Relay("http://127.0.0.1") satisfies Relay;
  assert.throws(() => imported.verify("", {}, "secret"), InvalidSignature);
  assert.throws(() => verify("", {}, "secret"), imported.RelayError);
  await assert.rejects(verifyAsync("", {}, "secret"), imported.InvalidSignature);
});

test("instanceof still tells errors apart", () => {
  class Own extends RelayError {}
  const classes = (value: unknown) => [RelayError, APIError, InvalidSignature, Own].filter((each) => value instanceof each);
  assert.deepEqual(classes(new APIError(400, {})), [RelayError, APIError]);
  assert.deepEqual(classes(new Own()), [RelayError, Own]);
  assert.deepEqual([null, "text", new Error()].flatMap(classes), []);
});
