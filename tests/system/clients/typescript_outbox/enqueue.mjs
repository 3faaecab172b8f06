// Enqueue each event of events.json in one transaction, and print whether it was taken. A payload is in hex.
import { readFileSync } from "node:fs";
import pg from "pg";
import { Outbox } from "relay-webhooks-client";

const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();
await db.query("begin");
const taken = [];
for (const { type, payload, ...options } of JSON.parse(readFileSync("events.json", "utf8"))) {
  try {
    await new Outbox().enqueue((text, values) => db.query(text, values), type, Buffer.from(payload, "hex"), options);
    taken.push(true);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    taken.push(false);
  }
}
await db.query("commit");
await db.end();
console.log(JSON.stringify(taken));
