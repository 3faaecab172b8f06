// Both entry points have types. This file is only compiled.
import { Relay } from "relay-webhooks-client";
import * as web from "relay-webhooks-client/web";

const relay: web.Relay = new Relay("http://127.0.0.1");
export const id: Promise<string> = relay.customers.get("cus_1").then((customer) => customer.id);
export const verified: Promise<void> = web.verifyAsync(new ArrayBuffer(0), new Headers(), "secret");
// @ts-expect-error The field is a string.
relay.customers.put("cus_1", { name: 1 });
// @ts-expect-error The synchronous function needs Node.js.
web.verify;
