// Derive event types and payloads from the `webhooks` type that openapi-typescript generates.
// Without that type, `Webhooks` is `any` or `unknown`, and every name and payload compiles.
import type { BatchEvent, Nullable } from "./options.js";

type Method = "post" | "put" | "patch" | "get" | "delete";
type Content<Operation> = Operation extends { requestBody?: { content: infer C } } ? C[keyof C] : never;
type OrUnknown<T> = [T] extends [never] ? unknown : T;
type Body<Webhook> = OrUnknown<Content<Webhook[keyof Webhook & Method]>>;
/** A document describes the whole body, of which the client writes the envelope. */
type Data<B> = unknown extends B ? unknown : B extends { data?: unknown } ? B["data"] : never;

export type EventType<Webhooks> = unknown extends Webhooks ? string : keyof Webhooks & string;

export type EventPayload<Webhooks, Type, Envelope = false> = unknown extends Webhooks
  ? unknown
  : Type extends keyof Webhooks
    ? Envelope extends true
      ? Data<Body<Webhooks[Type]>>
      : Body<Webhooks[Type]>
    : never;

/** Options from which the compiler infers whether the event has an envelope. */
export type EventOptions<Webhooks, Options, Envelope> = unknown extends Webhooks
  ? Nullable<Options>
  : Nullable<Omit<Options, "envelope">> & { envelope?: Envelope | null };

type TypedEvent<Webhooks, Type> =
  | { type: Type; payload: EventPayload<Webhooks, Type>; envelope?: false | null }
  | { type: Type; payload: EventPayload<Webhooks, Type, true>; envelope: true };

export type BatchItem<Webhooks> = unknown extends Webhooks
  ? Nullable<BatchEvent>
  : Nullable<Omit<BatchEvent, "type" | "payload" | "envelope">> &
      { [Type in keyof Webhooks]: TypedEvent<Webhooks, Type> }[keyof Webhooks];
