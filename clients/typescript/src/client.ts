import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import { APIConnectionError, APIError, RelayError } from "./errors.js";
import type { components, paths } from "./schema.js";

/** A call that is asked to wait longer than this throws its error instead. */
const MAX_RETRY_AFTER_SECONDS = 60;

export type Accepted = components["schemas"]["EventAccepted"];
export type BatchResult = Accepted | components["schemas"]["EventRefused"];

export interface RelayOptions {
  /** The default tenant of every call. */
  tenant?: string;
  /** The time limit of each attempt. The default is 30. */
  timeoutSeconds?: number;
  /** How often a failed request is retried. The default is 8. */
  maxRetries?: number;
}

export interface CallOptions {
  tenant?: string;
  signal?: AbortSignal;
}

export interface SendOptions extends CallOptions {
  idempotencyKey?: string;
  orderingKey?: string;
  subject?: string;
  contentType?: string;
}

export interface BatchEvent extends Omit<SendOptions, "signal" | "contentType"> {
  type: string;
  payload: unknown;
}

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
type Operation<M extends Method, P extends keyof paths> = paths[P][Lowercase<M>];
type PathFor<M extends Method> = {
  [P in keyof paths]: Operation<M, P> extends { responses: unknown } ? P : never;
}[keyof paths];
type Json<T> = T extends { content: { "application/json": infer Body } } ? Body : unknown;
type Result<O> = O extends { responses: infer R } ? Json<R[keyof R]> : never;
type Item<O> = Result<O> extends { data: (infer Each)[] } ? Each : never;
type ListPath = {
  [P in PathFor<"GET">]: "next_cursor" extends keyof Result<Operation<"GET", P>> ? P : never;
}[PathFor<"GET">];
type RequestOptions<O> = CallOptions & {
  path?: O extends { parameters: { path?: infer Path } } ? Path : never;
  query?: O extends { parameters: { query?: infer Query } } ? Query : never;
  body?: O extends { requestBody?: infer Body } ? Json<NonNullable<Body>> : never;
};
type UntypedOptions = CallOptions & { path?: unknown; query?: unknown; body?: unknown };
type BatchItem = NonNullable<RequestOptions<Operation<"POST", "/v1/events/batch">>["body"]>[number];
type EventHeaders = NonNullable<Operation<"POST", "/v1/events">["parameters"]["header"]>;

interface Call extends CallOptions {
  method: Method;
  target: string;
  headers?: Record<string, string | null | undefined>;
  body?: string | Uint8Array;
  /** Whether the request is safe to send again after it may have taken effect. */
  repeatable: boolean;
}

/** A client for one Relay installation. */
export class Relay {
  readonly #url: string;
  readonly #apiKey?: string;
  readonly #options: RelayOptions;

  constructor(url: string, apiKey?: string, options: RelayOptions = {}) {
    if (!/^https?:\/\/[^/]/i.test(url)) throw new TypeError("`url` must start with http:// or https:// and a host.");
    this.#url = new URL(url).href.replace(/\/+$/, "");
    this.#apiKey = apiKey;
    this.#options = options;
  }

  /**
   * Publish an event. A `Uint8Array` or `ArrayBuffer` is sent unchanged. Any other payload is serialized as JSON.
   *
   * Every retry sends the same bytes with the same idempotency key, which is generated if you omit it.
   */
  async send(type: string, payload: unknown, options: SendOptions = {}): Promise<Accepted> {
    const key = options.idempotencyKey ?? randomUUID();
    const headers = {
      "Content-Type": options.contentType,
      // Relay reads a key that starts with a quote as a quoted string.
      "Idempotency-Key": key.startsWith('"') ? JSON.stringify(key) : key,
      "Relay-Event-Type": type,
      "Relay-Ordering-Key": options.orderingKey,
      "Relay-Subject": options.subject,
    } satisfies EventHeaders & { "Content-Type"?: string };
    const body = isBytes(payload) ? new Uint8Array(payload).slice() : encode(payload);
    try {
      const call: Call = { ...options, method: "POST", target: "/v1/events", headers, body, repeatable: true };
      return (await this.#call(call)) as Accepted;
    } catch (error) {
      if (error instanceof RelayError) error.idempotencyKey = key;
      throw error;
    }
  }

  /** Publish up to 1,000 JSON events, and return a result for each. Check them all: a failed event does not throw. */
  async sendBatch(events: readonly BatchEvent[], options: CallOptions = {}): Promise<BatchResult[]> {
    const items = events.map(({ type, payload, tenant, subject, idempotencyKey, orderingKey }): BatchItem => {
      if (isBytes(payload)) throw new TypeError("A batch takes JSON values. Use send() for bytes.");
      return { type, payload, tenant, subject, event_id: idempotencyKey ?? randomUUID(), ordering_key: orderingKey };
    });
    const call: Call = { ...options, method: "POST", target: "/v1/events/batch", body: encode(items), repeatable: true };
    return ((await this.#call(call)) as { data: BatchResult[] }).data;
  }

  /** Call any route of the API. `route` is a template such as `/v1/receipts/{id}`, and `options.path` fills it. */
  async request<M extends Method, P extends PathFor<M>>(
    method: M,
    route: P,
    options: RequestOptions<Operation<M, P>> = {},
  ): Promise<Result<Operation<M, P>>> {
    return (await this.#call(toCall(method, route, options))) as Result<Operation<M, P>>;
  }

  /** Iterate over every item of a list, such as `/v1/receipts`. */
  async *paginate<P extends ListPath>(
    route: P,
    options: RequestOptions<Operation<"GET", P>> = {},
  ): AsyncGenerator<Item<Operation<"GET", P>>> {
    type Page = { data: Item<Operation<"GET", P>>[]; next_cursor?: string | null };
    let query: object = { ...(options.query as object) };
    while (true) {
      const page = (await this.#call(toCall("GET", route, { ...options, query }))) as Page;
      yield* page.data;
      if (page.next_cursor == null) return;
      query = { ...query, cursor: page.next_cursor };
    }
  }

  async #call(call: Call): Promise<unknown> {
    const headers = this.#headers(call);
    for (let failures = 0; ; failures++) {
      try {
        return await this.#attempt(call, headers);
      } catch (error) {
        if (!(error instanceof RelayError) || !error.retryable) throw error;
        const hadNoEffect = error instanceof APIError && error.status === 429;
        const backoff = 0.25 * 2 ** Math.min(failures, 5) * (0.5 + Math.random() / 2);
        const delay = Math.max(error.retryAfter ?? 0, backoff);
        const mayRetry = (call.repeatable || hadNoEffect) && failures < (this.#options.maxRetries ?? 8);
        if (!mayRetry || delay > MAX_RETRY_AFTER_SECONDS) throw error;
        await sleep(Math.ceil(delay * 1000), undefined, { signal: call.signal });
      }
    }
  }

  #headers(call: Call): Headers {
    const headers = new Headers();
    const defaults = {
      Authorization: this.#apiKey ? `Bearer ${this.#apiKey}` : undefined,
      "Content-Type": call.body === undefined ? undefined : "application/json",
      "Relay-Tenant": call.tenant ?? this.#options.tenant,
    };
    for (const [name, value] of [...Object.entries(defaults), ...Object.entries(call.headers ?? {})]) {
      if (value == null) continue;
      if (!/^(?! )[^\p{Cc}\p{Cs}]+(?<! )$/u.test(value)) {
        throw new TypeError(`The value for ${name} must be non-empty text without control characters or outer spaces.`);
      }
      headers.set(name, Buffer.from(value).toString("latin1")); // fetch sends each character as one byte.
    }
    return headers;
  }

  async #attempt({ method, target, body, signal }: Call, headers: Headers): Promise<unknown> {
    const timeout = AbortSignal.timeout(Math.ceil((this.#options.timeoutSeconds ?? 30) * 1000));
    const either = signal ? AbortSignal.any([signal, timeout]) : timeout;
    const request = new Request(this.#url + target, { method, headers, body, redirect: "manual" });
    let response: Response, bytes: Uint8Array;
    try {
      response = await fetch(request, { signal: either });
      bytes = new Uint8Array(await response.arrayBuffer());
    } catch (cause) {
      signal?.throwIfAborted();
      throw new APIConnectionError(`No response from Relay: ${(cause as Error).cause ?? cause}`, { cause });
    }
    if (response.status === 204) return undefined;
    const parsed = decode(bytes);
    const isJson = parsed !== bytes;
    if (response.ok && (isJson || method !== "POST")) return parsed;
    throw new APIError(response.status, (isJson && parsed) || {}, retryAfter(response.headers.get("Retry-After")));
  }
}

function toCall(method: Method, route: string, { path, query, body, tenant, signal }: UntypedOptions): Call {
  const filled = route.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = String((path as Record<string, unknown> | undefined)?.[name] ?? "");
    if (/^\.{0,2}$/.test(value)) throw new TypeError(`${route} needs a value for path.${name}.`);
    return encodeURIComponent(value);
  });
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value != null) search.set(name, String(value));
  }
  return {
    method,
    target: search.size ? `${filled}?${search}` : filled,
    body: body === undefined ? undefined : encode(body),
    repeatable: method === "GET" || method === "PUT",
    tenant,
    signal,
  };
}

function isBytes(payload: unknown): payload is Uint8Array | ArrayBuffer {
  return payload instanceof Uint8Array || payload instanceof ArrayBuffer;
}

function encode(payload: unknown): string {
  const text: string | undefined = JSON.stringify(payload, (_, value: unknown) => {
    if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${value} is not a JSON value.`);
    return value;
  });
  if (text === undefined) throw new TypeError("The payload must be a JSON value.");
  return text;
}

/** Return the parsed JSON, or else the bytes. */
function decode(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return bytes;
  }
}

/** Parse `Retry-After`, which is a number of seconds or a date. */
function retryAfter(header: string | null): number | undefined {
  if (!header) return undefined;
  const seconds = /^[0-9]+(\.[0-9]+)?$/.test(header) ? Number(header) : (Date.parse(header) - Date.now()) / 1000;
  return Number.isNaN(seconds) ? undefined : Math.max(0, seconds);
}
