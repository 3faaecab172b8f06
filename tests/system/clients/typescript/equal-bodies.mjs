// This follows the guide's example, which defines `relay`. The clock stands still, so every request has one timestamp.
const now = Date.now();
Date.now = () => now;
for (const idempotencyKey of ["a", "b", "a"]) {
  await relay.send("invoice.paid", {}, { idempotencyKey });
  await relay.send("invoice.paid", "text", { contentType: "text/plain", idempotencyKey: `text-${idempotencyKey}` });
  await relay.sendBatch([{ type: "invoice.paid", payload: {}, idempotencyKey: `batch-${idempotencyKey}` }]);
}
