export { Relay } from "./client.js";
export type { Accepted, BatchEvent, BatchResult, CallOptions, RelayOptions, SendOptions } from "./client.js";
export { APIConnectionError, APIError, InvalidSignature, RelayError } from "./errors.js";
export type { Problem } from "./errors.js";
export type { components, operations, paths } from "./schema.js";
export { verify } from "./verify.js";
export type { VerifyOptions } from "./verify.js";
