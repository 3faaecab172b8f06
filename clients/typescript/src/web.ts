// The entry point `relay-webhooks-client/web`. Nothing that it imports may need Node.js.
export { Relay } from "./client.js";
export type { Accepted } from "./client.js";
export type { EventPayload, EventType } from "./catalog.js";
export type { ConsumeOptions, Message } from "./consumer.js";
export { APIConnectionError, APIError, BatchError, InvalidSignature, RelayError } from "./errors.js";
export type { BatchResult, Problem } from "./errors.js";
export type { Encoder } from "./json.js";
export type { BatchEvent, CallOptions, KeyedOptions, RelayOptions, SendOptions } from "./options.js";
export { Outbox, readOutbox } from "./outbox.js";
export type { EnqueueOptions, OutboxOptions, Query, RecordedEvent } from "./outbox.js";
export type { components, operations, paths } from "./schema.js";
export type { VerifyOptions } from "./signatures.js";
export { verifyAsync } from "./verify-async.js";
