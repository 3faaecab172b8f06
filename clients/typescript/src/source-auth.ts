// Sign a request to Relay as a source.
//
// `v1` authenticates the body. `v2` also covers the idempotency key and the tenant, so that Relay can tell another event
// with an equal body from a replay.
import { type Bytes, concat, toHex, utf8 } from "./bytes.js";

/** Set the timestamp and the signature in `headers`. */
export async function sign(headers: Headers, target: string, body: Bytes, secret: string): Promise<void> {
  const key = await crypto.subtle.importKey("raw", utf8(secret.trim()), { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
  const mac = async (prefix: string) => toHex(new Uint8Array(await crypto.subtle.sign("HMAC", key, concat(utf8(prefix), body))));
  const timestamp = String(Math.floor(Date.now() / 1000));
  const covered = [timestamp, target.split("?")[0], headers.get("Idempotency-Key") ?? "", headers.get("Relay-Tenant") ?? ""];
  const [v1, v2] = await Promise.all([mac(`${timestamp}.`), mac(`${covered.join("\n")}\n`)]);
  headers.set("Relay-Timestamp", timestamp);
  headers.set("Relay-Signature", `v1=${v1},v2=${v2}`);
}
