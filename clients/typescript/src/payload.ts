// Turn a payload into an event's bytes. The Python client follows the same rules.
import { type Bytes, copyBytes, utf8 } from "./bytes.js";
import { type Encoder, tagOf, toJson } from "./json.js";
import type { BatchEvent, Nullable, SendOptions } from "./options.js";

const JSON_TYPE = /^[^;]*[/+](x-)?json\s*(;|$)/i;
const FORM_TYPE = "application/x-www-form-urlencoded";
// JSON is valid under general types such as text/plain, and may be under a vendor's type. It is never one of these.
const OTHER_FORMAT =
  /^(multipart|image|audio|video)\/|^[^;]*\b(xml|html|csv|tab-separated-values|urlencoded|protobuf|msgpack|cbor|avro|pdf|g?zip)\s*(;|$)/i;
const RAW_TAG = /^(Uint8(Clamped)?Array|(Shared)?ArrayBuffer|DataView|Blob|File)$/;
const ISO_TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;
const MAX_WARNINGS = 1024;

const warnedTypes = new Set<string>();

/** Return the body of a single event. A mutable payload is read at once, so later changes to it have no effect. */
export async function encodeEvent(
  type: string,
  payload: unknown,
  options: Nullable<SendOptions>,
  encoder?: Encoder | null,
): Promise<{ body: Bytes; contentType: string; timestamp?: string }> {
  const timestamp = envelopeTime(options);
  const contentType = options.contentType ?? defaultContentType(payload);
  const isJson = JSON_TYPE.test(contentType);
  if (timestamp && !isJson) throw new TypeError(`An envelope is JSON, not ${contentType}. Omit \`envelope\`.`);
  if (RAW_TAG.test(tagOf(payload))) {
    const bytes = copyBytes(payload) ?? new Uint8Array(await (payload as Blob).arrayBuffer());
    return { body: timestamp ? utf8(wrap(type, timestamp, readJson(bytes))) : bytes, contentType, timestamp };
  }
  if (!isJson && /^(String|URLSearchParams)$/.test(tagOf(payload))) {
    return { body: encodeText(String(payload), contentType), contentType, timestamp };
  }
  if (!isJson && OTHER_FORMAT.test(contentType)) {
    throw new TypeError(`The client cannot serialize a payload as ${contentType}. Pass text or bytes.`);
  }
  return { body: utf8(wrap(type, timestamp, encodeJson(type, payload, encoder))), contentType, timestamp };
}

export function encodeBatch(events: readonly Nullable<BatchEvent>[], encoder?: Encoder | null): Bytes {
  const items = events.map((event, index) => {
    const { type, payload } = event;
    if (RAW_TAG.test(tagOf(payload))) throw new TypeError("A batch takes JSON values. Use send() for bytes.");
    const fields = JSON.stringify({
      type,
      tenant: event.tenant, // Relay rejects null, which would otherwise send a customer's event to the organization.
      subject: event.subject ?? undefined,
      event_id: event.idempotencyKey ?? crypto.randomUUID(),
      ordering_key: event.orderingKey ?? undefined,
      schema: event.schema ?? undefined,
      deliver_at: deliveryTime(event),
      channels: channelsOf(event),
    });
    if (payload === undefined) return fields; // Relay reports the missing payload in this event's result.
    warnIfEncoded(type, payload);
    const data = toJson(payload, `events[${index}].payload`, encoder);
    return `${fields.slice(0, -1)},"payload":${wrap(type, envelopeTime(event), data)}}`;
  });
  return utf8(`[${items.join(",")}]`);
}

/** Return a payload's JSON text. Bytes must already be JSON. */
export function encodeJson(type: string, payload: unknown, encoder?: Encoder | null): string {
  const bytes = RAW_TAG.test(tagOf(payload)) && copyBytes(payload);
  if (bytes) return readJson(bytes);
  warnIfEncoded(type, payload);
  return toJson(payload, "payload", encoder);
}

/** Warn once for each type whose payload is already JSON text. A receiver may expect a string, so it is still sent. */
function warnIfEncoded(type: string, payload: unknown): void {
  if (typeof payload !== "string" || !/^\s*[[{]/.test(payload)) return;
  if (warnedTypes.has(type) || warnedTypes.size >= MAX_WARNINGS) return;
  try {
    JSON.parse(payload);
  } catch {
    return; // The string is ordinary text.
  }
  warnedTypes.add(type);
  console.warn(`relay-webhooks-client sends the payload of ${type} as a string. Pass it without JSON.stringify.`);
}

function defaultContentType(payload: unknown): string {
  const tag = tagOf(payload);
  if (tag === "URLSearchParams") return FORM_TYPE;
  return ((tag === "Blob" || tag === "File") && (payload as Blob).type) || "application/json";
}

/** Put `data` in a Standard Webhooks envelope, if there is a time for one. */
function wrap(type: string, timestamp: string | undefined, data: string): string {
  return timestamp ? `${JSON.stringify({ type, timestamp }).slice(0, -1)},"data":${data}}` : data;
}

/** Return the envelope's time, or nothing if the event has no envelope. */
export function envelopeTime({ envelope, timestamp, idempotencyKey }: Nullable<SendOptions>): string | undefined {
  if (!envelope) return undefined;
  if (timestamp == null && idempotencyKey != null) {
    throw new TypeError(
      "With `envelope` and your own `idempotencyKey`, a repeated call must send the same bytes. " +
        "Pass the time of the event as `timestamp`.",
    );
  }
  return formatTime("timestamp", timestamp ?? new Date());
}

export function deliveryTime({ deliverAt }: Nullable<SendOptions>): string | undefined {
  return deliverAt == null ? undefined : formatTime("deliverAt", deliverAt);
}

/** Return the event's channels, if it has any. In a header, a comma would turn one name into two. */
export function channelsOf({ channels }: Nullable<SendOptions>): readonly string[] | undefined {
  if (channels == null) return undefined;
  if (!Array.isArray(channels) || channels.some((name) => typeof name !== "string" || name.includes(","))) {
    throw new TypeError('`channels` must be an array of names without commas, such as ["2026-03-01"].');
  }
  return channels.length ? channels : undefined;
}

function formatTime(option: string, time: Date | string): string {
  const text = String(tagOf(time) === "Date" ? (time as Date).toJSON() : time);
  const day = ISO_TIME.exec(text)?.[1];
  // `Date` reads February 30 as a day in March.
  if (day && !Number.isNaN(Date.parse(text)) && new Date(day).toISOString().startsWith(day)) return text;
  throw new TypeError(`\`${option}\` must be a valid Date, or ISO 8601 with a time zone, such as 2026-01-31T12:00:00Z.`);
}

function encodeText(text: string, contentType: string): Bytes {
  const charset = /;\s*charset="?([^\s";]+)/i.exec(contentType)?.[1] ?? "utf-8";
  const isSameInUtf8 = /^((us-)?ascii|iso-8859-|latin|windows-125)/i.test(charset) && !/\P{ASCII}/u.test(text);
  if (/^utf-?8$/i.test(charset) ? /\p{Cs}/u.test(text) : !isSameInUtf8) {
    throw new TypeError(`The client cannot encode this text as ${charset}. Pass the payload as bytes.`);
  }
  return utf8(text);
}

function readJson(bytes: Bytes): string {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    JSON.parse(text);
    return text;
  } catch (cause) {
    throw new TypeError("In an envelope or the outbox, the payload must be valid JSON in UTF-8.", { cause });
  }
}
