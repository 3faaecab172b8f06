// The loop of `consume`.
//
// A handler starts only on a message whose lease Relay has just granted or renewed. While the handler runs, a heartbeat
// renews that lease, up to a time limit. Messages that wait behind a slow handler, or that remain when the loop ends,
// are released, which uses none of their attempts.
import { utf8 } from "./bytes.js";
import { APIError, RelayError } from "./errors.js";
import { fromJson } from "./json.js";
import type { CallOptions, Nullable } from "./options.js";
import type { components } from "./schema.js";
import { type Call, MAX_RETRY_AFTER_SECONDS, sleep, type Transport } from "./transport.js";

/** The time limit of a heartbeat or cleanup request. These are not retried, because the loop waits for them. */
const BRIEF_TIMEOUT_SECONDS = 5;

type Delivery = components["schemas"]["ReceivedDelivery"];
/** These are optional in a `Message`, so that a test can build one without them. */
type EnvelopeField = "payload_sha256" | "source" | "schema" | "tenant";
type Action = "ack" | "nack" | "extend" | "release";
type Settings = Pick<Call, "repeatable" | "signal" | "waitSeconds">;

/** A delivery that was leased from a pull endpoint. */
export interface Message extends Omit<Delivery, "payload_base64" | EnvelopeField>, Partial<Pick<Delivery, EnvelopeField>> {
  payload: Uint8Array;
  /** Parse the payload. An integer outside the safe range becomes a BigInt. */
  json(): unknown;
}

export interface ConsumeOptions extends CallOptions {
  /** Messages per poll. The default is 10. */
  max?: number;
  /** The length of a poll. The default is 20. */
  waitSeconds?: number;
  /** The lease. The default is 30. */
  visibilitySeconds?: number;
  /** How long the lease is renewed for one call of the handler. The default is ten leases. */
  maxHandlerSeconds?: number;
  /** Receives the errors that the loop survives, including the handler's. The default is `console.error`. */
  onError?: (error: unknown) => void;
}

/** The leases of one `consume` call. */
export class Consumer {
  readonly #transport: Transport;
  readonly #path: string;
  readonly #options: Nullable<ConsumeOptions>;
  readonly #visibility: number;
  readonly #maxHandlerSeconds: number;
  readonly #onError: (error: unknown) => void;
  readonly #patient: Settings;
  #waiting: Delivery[] = [];
  #leaseAge = stopwatch();
  #unreported?: [action: Action, item: Delivery, reason?: string];

  constructor(transport: Transport, path: string, options: Nullable<ConsumeOptions>) {
    this.#transport = transport;
    this.#path = path;
    this.#options = options;
    this.#visibility = options.visibilitySeconds ?? 30;
    this.#maxHandlerSeconds = options.maxHandlerSeconds ?? 10 * this.#visibility;
    this.#onError = options.onError ?? console.error;
    this.#patient = { repeatable: true, signal: options.signal };
    if (!((options.maxHandlerSeconds ?? 0) >= 0)) throw new TypeError("`maxHandlerSeconds` must be zero or more.");
  }

  async run(handler: (message: Message) => unknown): Promise<void> {
    if (typeof handler !== "function") throw new TypeError("`handler` must be a function.");
    const { signal } = this.#options;
    try {
      while (!signal?.aborted) {
        try {
          await this.#step(handler);
        } catch (error) {
          if (signal?.aborted && (error === signal.reason || (error as Error).cause === signal.reason)) return;
          if (!(error instanceof RelayError) || !error.retryable) throw error;
          this.#onError(error);
          await elapses(Math.min(error.retryAfter || 1, MAX_RETRY_AFTER_SECONDS), signal);
        }
      }
    } finally {
      await this.#report(brief()).catch(this.#onError);
      await this.#releaseWaiting();
    }
  }

  async #step(handler: (message: Message) => unknown): Promise<void> {
    if (this.#unreported) return this.#report(this.#patient);
    if (!this.#waiting.length) return this.#receive();
    if (this.#leaseAge() <= this.#visibility / 10 || (await this.#renewWaiting())) {
      await this.#handle(handler, this.#waiting.shift()!);
    }
  }

  async #receive(): Promise<void> {
    const waitSeconds = this.#options.waitSeconds ?? 20;
    const body = { max: this.#options.max ?? 10, wait_seconds: waitSeconds, visibility_seconds: this.#visibility };
    // Measure from before the request. The response may be old by the time that this process reads it.
    this.#leaseAge = stopwatch();
    this.#waiting = ((await this.#post("receive", body, { ...this.#patient, waitSeconds })) as { data: Delivery[] }).data;
  }

  /** Renew the waiting messages' leases, and drop the lost ones. Return whether a handler can start now. */
  async #renewWaiting(): Promise<boolean> {
    const age = stopwatch();
    const held = await this.#stillHeld(this.#waiting);
    const lost = this.#waiting.length - held.length;
    if (lost) this.#onError(new RelayError(`Skipped ${lost} message(s), because their leases have ended.`));
    this.#waiting = held;
    this.#leaseAge = age;
    return held.length > 0 && age() < this.#visibility;
  }

  /** Extend the leases. Relay only counts the stale ones, so find them by bisection. */
  async #stillHeld(items: Delivery[]): Promise<Delivery[]> {
    const applied = await this.#update("extend", items, this.#patient);
    if (!applied) return [];
    if (applied === items.length) return items;
    const middle = Math.floor(items.length / 2);
    return [...(await this.#stillHeld(items.slice(0, middle))), ...(await this.#stillHeld(items.slice(middle)))];
  }

  async #handle(handler: (message: Message) => unknown, item: Delivery): Promise<void> {
    const done = new AbortController();
    const heartbeat = this.#heartbeat(item, done.signal);
    try {
      await handler(toMessage(item));
      this.#unreported = ["ack", item];
    } catch (error) {
      // A handler that shares the signal fails when it aborts, which is not the message's fault.
      // The reason is only the error's class, because its message can hold private data.
      const reason = error instanceof Error ? error.constructor.name : typeof error;
      this.#unreported = this.#options.signal?.aborted ? ["release", item] : ["nack", item, reason];
      this.#onError(error);
    } finally {
      done.abort();
      await heartbeat;
    }
  }

  async #heartbeat(item: Delivery, done: AbortSignal): Promise<void> {
    const running = stopwatch();
    while (await elapses(this.#visibility / 3, done)) {
      if (running() >= this.#maxHandlerSeconds) {
        this.#onError(new RelayError(`The handler exceeded maxHandlerSeconds on delivery ${item.delivery_id}.`));
        return this.#releaseWaiting();
      }
      await this.#update("extend", [item, ...this.#waiting], brief()).then(() => this.#releaseWaiting(), this.#onError);
    }
  }

  /** Send the last handler's result, unless Relay already has it. */
  async #report(settings: Settings): Promise<void> {
    if (!this.#unreported) return;
    const [action, item, reason] = this.#unreported;
    try {
      await this.#post(action, { leases: [item.lease], reason }, settings);
    } catch (error) {
      // A 0.14.0 gateway rejects `reason`. Remove in 0.16.0
      if (reason === undefined || !(error instanceof APIError) || error.status !== 422) throw error;
      await this.#update(action, [item], settings);
    }
    this.#unreported = undefined;
  }

  async #releaseWaiting(): Promise<void> {
    const items = this.#waiting.splice(0);
    try {
      if (items.length) await this.#update("release", items, brief());
    } catch (error) {
      this.#onError(error);
    }
  }

  /** Return the number of leases on which the action took effect. */
  async #update(action: Action, items: Delivery[], settings: Settings): Promise<number> {
    const leases = items.map((item) => item.lease);
    const body = action === "extend" ? { leases, visibility_seconds: this.#visibility } : { leases };
    return ((await this.#post(action, body, settings)) as { applied: number }).applied;
  }

  #post(action: Action | "receive", fields: object, settings: Settings): Promise<unknown> {
    const [target, body] = [`${this.#path}/${action}`, utf8(JSON.stringify(fields))];
    return this.#transport.call({ ...settings, method: "POST", target, body, tenant: this.#options.tenant });
  }
}

function brief(): Settings {
  return { repeatable: false, signal: AbortSignal.timeout(BRIEF_TIMEOUT_SECONDS * 1000) };
}

/** Wait, and return whether the whole time passed before `signal` aborted. */
function elapses(seconds: number, signal?: AbortSignal | null): Promise<boolean> {
  return sleep(seconds * 1000, signal).then(() => true, () => false);
}

/** Count seconds on two clocks: the monotonic one stops while the machine sleeps, and the other can be set back. */
function stopwatch(): () => number {
  const [monotonic, wall] = [performance.now(), Date.now()];
  return () => Math.max(performance.now() - monotonic, Date.now() - wall) / 1000;
}

function toMessage({ payload_base64, ...fields }: Delivery): Message {
  const payload = Uint8Array.from(atob(payload_base64), (character) => character.charCodeAt(0));
  return { ...fields, payload, json: () => fromJson(new TextDecoder().decode(payload)) };
}
