// The rules that Relay applies to every event. `relay_enqueue` checks them too, but its error aborts the transaction.
// tests/system/clients/test_typescript_outbox.py compares them with the Python client's rules.
import type { BatchEvent, Nullable } from "./options.js";

const MAX_PAYLOAD_BYTES = 64 * 1024 * 1024;
const MAX_CHANNELS = 5;

const FORMATS = {
  type: [
    /^(?!\.$|(.*\/)?\.\.(\/|$))[\w/:.-]{1,256}$/,
    "1 to 256 characters from A-Z a-z 0-9 _ - / : and dots, and not a relative path such as `..`",
  ],
  tenant: [
    /^(acct_[\w-]{1,64}|(?!acct_|(\*|\.\.?)$)[!-.0-~]{1,256})$/,
    "a tenant's ID, or a customer's uid of 1 to 256 visible ASCII characters without spaces or slashes",
  ],
  idempotencyKey: [/^[!-~]{1,255}$/, "1 to 255 visible ASCII characters without spaces"],
  orderingKey: [/^(?! )[ -~]{1,255}(?<! )$/, "1 to 255 printable ASCII characters without outer spaces"],
  subject: [/^(?! )([^\p{C}\p{Z}]| ){1,255}(?<! )$/u, "1 to 255 printable characters without outer spaces"],
  schema: [/^(.+\/)?v[1-9]\d{0,8}$/, "a version of the event's type, such as v1 or invoice.paid/v1"],
} as const;

/** Throw `TypeError` if no Relay would accept the event. */
export function checkEvent(event: Nullable<Omit<BatchEvent, "payload">>, payloadBytes: number): void {
  for (const [name, [pattern, description]] of Object.entries(FORMATS)) {
    const value = event[name as keyof typeof FORMATS];
    // A null tenant is likely a failed lookup, which would send a customer's event to the organization.
    const isAbsent = name === "tenant" ? value === undefined : value == null && name !== "type";
    if (isAbsent) continue;
    if (typeof value !== "string" || !pattern.test(value)) throw new TypeError(`\`${name}\` must be ${description}.`);
  }
  const { type, tenant, schema, channels } = event;
  if (channels && (channels.length > MAX_CHANNELS || !channels.every((name) => /^[\w.:-]{1,256}$/.test(name)))) {
    throw new TypeError(
      `\`channels\` must be up to ${MAX_CHANNELS} names of 1 to 256 characters from A-Z a-z 0-9 _ - : and dots.`,
    );
  }
  if (schema?.includes("/") && schema.slice(0, schema.lastIndexOf("/")) !== type) {
    throw new TypeError(`\`schema\` must be a version of the event's own type, such as v1 or ${type}/v1.`);
  }
  if (type.startsWith("relay.") && tenant && !tenant.startsWith("acct_")) {
    throw new TypeError("A customer's event types cannot start with 'relay.', which is reserved. Use another type.");
  }
  if (payloadBytes > MAX_PAYLOAD_BYTES) {
    throw new TypeError("The payload is larger than 64 MiB, which Relay never accepts. Send a link to the data.");
  }
}
