// With generated types, only the catalog's events compile. This file is only compiled.
import { type BatchEvent, Outbox, type Query, Relay, type SendOptions } from "relay-webhooks-client";
import type { webhooks } from "./webhooks.js";

declare const query: Query;
const relay = new Relay<webhooks>("http://127.0.0.1");
const outbox = new Outbox<webhooks>();

relay.send("paid", { total: 1 }, { tenant: "cus_42", subject: null });
relay.send("wrapped", { id: "a" }, { envelope: true });
relay.send("wrapped", { type: "wrapped", data: { id: "a" } });
relay.send("undescribed", [1]);
relay.sendBatch([
  { type: "paid", payload: { total: 1 }, tenant: "cus_42" },
  { type: "wrapped", payload: { id: "a" }, envelope: true },
]);
outbox.enqueue(query, "paid", { total: 1 }, { channels: ["a"] });
outbox.enqueue(query, "wrapped", { id: "a" }, { envelope: true });

// @ts-expect-error The type is misspelled.
relay.send("payed", { total: 1 });
// @ts-expect-error The field is a number.
relay.send("paid", { total: "1" });
// @ts-expect-error The field is unknown.
relay.send("paid", { total: 1, tax: 1 });
// @ts-expect-error The payload is another type's.
relay.send("paid", { type: "wrapped", data: { id: "a" } });
// @ts-expect-error The catalog describes no envelope.
relay.send("paid", { total: 1 }, { envelope: true });
// @ts-expect-error The envelope is missing.
relay.send("wrapped", { id: "a" });
// @ts-expect-error The option is misspelled.
relay.send("paid", { total: 1 }, { tenant: "a", orderKey: "a" });
// @ts-expect-error The type is misspelled.
relay.sendBatch([{ type: "payed", payload: { total: 1 } }]);
// @ts-expect-error The payload is another type's.
relay.sendBatch([{ type: "wrapped", payload: { total: 1 }, envelope: true }]);
// @ts-expect-error The type is misspelled.
outbox.enqueue(query, "payed", { total: 1 });
// @ts-expect-error The field is required.
outbox.enqueue(query, "paid", {});
// @ts-expect-error The outbox cannot delay an event.
outbox.enqueue(query, "paid", { total: 1 }, { deliverAt: new Date() });

// Without generated types, everything compiles.
declare const type: string, payload: unknown, options: SendOptions, events: BatchEvent[];
const untyped: Relay = relay;
untyped.send(type, payload, options);
untyped.sendBatch(events);
new Relay("http://127.0.0.1").send("any", new Uint8Array(), { envelope: true });
new Outbox().enqueue(query, type, payload, { envelope: true });
export const parameters: Parameters<Relay["send"]> = [type, payload, options];
export const fake: Pick<Relay, "send"> = { send: (name, body) => untyped.send(name.trim(), body) };
export class Logged extends Relay {
  override send(name: string, body: unknown, given?: SendOptions) {
    return super.send(name, body, given);
  }
}
