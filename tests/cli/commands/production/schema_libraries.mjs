// Print an OpenAPI document whose schemas are Zod's and TypeBox's own output. Run it beside their `node_modules`.
import { Type } from "@sinclair/typebox";
import { z } from "zod";

const money = z.object({ amount: z.number().int(), currency: z.enum(["EUR", "USD"]) }).meta({ id: "Money" });
const zodOrder = z.object({
  id: z.string().meta({ examples: ["or_1"] }),
  total: money,
  method: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("card"), last4: z.string() }),
    z.object({ kind: z.literal("bank"), iban: z.string() }),
  ]),
  position: z.tuple([z.number(), z.number()]),
  counts: z.record(z.string(), z.number()),
  note: z.string().nullable(),
  get parts() {
    return z.array(zodOrder);
  },
});

const fields = (total, self) => ({
  id: Type.String({ examples: ["or_1"] }),
  total,
  method: Type.Union([
    Type.Object({ kind: Type.Literal("card"), last4: Type.String() }),
    Type.Object({ kind: Type.Literal("bank"), iban: Type.String() }),
  ]),
  position: Type.Tuple([Type.Number(), Type.Number()]),
  counts: Type.Record(Type.String(), Type.Number()),
  note: Type.Union([Type.String(), Type.Null()]),
  parts: Type.Array(self),
});
const Money = Type.Object({ amount: Type.Integer(), currency: Type.Union([Type.Literal("EUR"), Type.Literal("USD")]) });
const Order = Type.Object(fields(Type.Ref("Money"), Type.Ref("Order")), { additionalProperties: false });

const schemas = {
  "zod.current": z.toJSONSchema(zodOrder),
  "zod.draft7": z.toJSONSchema(zodOrder, { target: "draft-7" }),
  "typebox.module": Type.Module({ Money, Order }).Import("Order"),
  "typebox.recursive": Type.Recursive((self) => Type.Object(fields(Money, self))),
};
const webhook = (schema) => ({ post: { requestBody: { content: { "application/json": { schema } } } } });
const webhooks = Object.fromEntries(Object.entries(schemas).map(([name, schema]) => [name, webhook(schema)]));
console.log(JSON.stringify({ openapi: "3.1.0", webhooks }));
