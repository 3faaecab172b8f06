import type { components } from "./schema.js";

export type Problem = components["schemas"]["Problem"];

/** The base class of the client's errors. */
export class RelayError extends Error {
  override name = "RelayError";
  /** The key of the event that failed. If you send the event again with this key, it cannot be duplicated. */
  idempotencyKey?: string;
  /** The number of seconds that Relay asked you to wait. */
  retryAfter?: number;
  /** Whether the same request may succeed later. */
  retryable = false;
}

/** A webhook's signature is missing, wrong or expired. */
export class InvalidSignature extends RelayError {
  override name = "InvalidSignature";
}

/** No response arrived. The request may or may not have taken effect. */
export class APIConnectionError extends RelayError {
  override name = "APIConnectionError";
  override retryable = true;
}

/** An error response. `code` is Relay's stable error code, unless the response is not a problem document. */
export class APIError extends RelayError {
  override name = "APIError";
  readonly code?: Problem["code"];

  constructor(
    readonly status: number,
    readonly problem: Partial<Problem>,
    retryAfter?: number,
  ) {
    super(`${status} ${problem.code ?? "error"}: ${problem.detail ?? "Unexpected response."}`);
    this.code = problem.code;
    this.retryAfter = retryAfter;
    this.retryable = status === 408 || status === 429 || status >= 500;
  }
}
