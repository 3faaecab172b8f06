// Read the responses to a batch.
import { APIError, type BatchResult, type Problem } from "./errors.js";

const WRITE_ERRORS = ["idempotency_key_reused", "rate_limited", "unstorable"];
const UNCONFIRMED = {
  status: 503,
  code: "overloaded",
  detail: "Another event of the batch failed. Send this event again with the same idempotency key.",
};

/** Throw the error that Relay would return without `atomic=false`, if the rate limit rejected an event. */
export function throwIfLimited(body: unknown): void {
  const data: BatchResult[] = Object(body).data ?? [];
  for (const [index, result] of data.entries()) {
    if ("error" in result && result.error.code === "rate_limited") {
      throw new APIError(429, { ...result.error, index, data }, result.error.retry_after_seconds);
    }
  }
}

/** Return how many events Relay stored before a retryable error. 0.14.0 gives only the failed event's `index`. */
export function countStored({ problem }: APIError): number {
  return problem.data?.filter((result) => !("error" in result)).length ?? problem.index ?? 0;
}

/** Return whether the error is about the request, and not about one of its events. */
export function failsWholeRequest(error: APIError): boolean {
  return (error.retryable || error.status === 401) && !countStored(error);
}

/**
 * Return each event's result for an error without `data`, which 0.14.0 sends with `atomic=true`. Remove in 0.16.0.
 *
 * `postPrefix` repeats the batch with `atomic=prefix`, which returns the receipts of the events that Relay stored.
 */
export async function recoverResults(
  problem: Partial<Problem>,
  count: number,
  postPrefix: () => Promise<BatchResult[]>,
): Promise<BatchResult[]> {
  if (problem.index && WRITE_ERRORS.includes(problem.code ?? "")) return postPrefix();
  return Array.from({ length: count }, (_, index) => ({ error: (index === problem.index ? problem : UNCONFIRMED) as Problem }));
}
