import type { components } from "./schema.js";

export type Problem = components["schemas"]["Problem"];
export type BatchResult = components["schemas"]["EventAccepted" | "EventRefused"];

/** The base class of the client's errors. */
export class RelayError extends Error {
  override name = "RelayError";
  /** The key of the event or the call that failed. If you repeat it with this key, it takes effect only once. */
  idempotencyKey?: string;
  /** The time in the failed event's envelope. Pass it together with `idempotencyKey`. */
  timestamp?: string;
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
    this.retryable = isRetryable(status, problem.code);
  }
}

/**
 * Relay did not store some events of a batch. After an error during the write, it may have stored the others.
 *
 * `status` and `code` are those of the first error, preferring one that is worth a retry.
 */
export class BatchError extends APIError {
  override name = "BatchError";

  /** `results` has each event's result, in the order of the batch. */
  constructor(readonly results: BatchResult[]) {
    const problems = results.flatMap((result, index) => ("error" in result ? [{ ...result.error, index }] : []));
    // An event gets `overloaded` if another one fails the batch.
    const causes = problems.filter((problem) => problem.code !== "overloaded");
    const cause = causes.find((problem) => isRetryable(problem.status, problem.code)) ?? causes[0] ?? problems[0]!;
    super(cause.status, cause, cause.retry_after_seconds);
    const summary = `Relay did not store ${problems.length} of ${results.length} events`;
    this.message = `${summary}. The one at index ${cause.index} got ${this.message}`;
  }
}

function isRetryable(status: number, code?: Problem["code"]): boolean {
  return status === 408 || status === 429 || status >= 500 || code === "digest_mismatch";
}

// A program that uses both `import` and `require` has two copies of each class. `instanceof` accepts either.
for (const [name, errorClass] of Object.entries({ RelayError, InvalidSignature, APIConnectionError, APIError, BatchError })) {
  const brand = Symbol.for(`relay-webhooks-client.${name}`);
  Object.defineProperty(errorClass.prototype, brand, { value: true });
  Object.defineProperty(errorClass, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A user's subclass inherits this method, and keeps the ordinary check.
      return this === errorClass ? brand in Object(value) : Function.prototype[Symbol.hasInstance].call(this, value);
    },
  });
}
