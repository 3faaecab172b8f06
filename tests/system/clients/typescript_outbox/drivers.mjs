// Each driver commits one event and rolls one back, in the schema `my outbox`. QUERIES has the guide's expressions.
import assert from "node:assert/strict";
import { defineContract, postgres15, postgresDriver } from "@prisma/orm-postgres/contract-builder";
import prisma, { param } from "@prisma/orm-postgres/runtime";
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import knex from "knex";
import { CompiledQuery, Kysely, ParseJSONResultsPlugin, PostgresDialect } from "kysely";
import pg from "pg";
import postgres from "postgres";
import { Outbox, readOutbox } from "relay-webhooks-client";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const { host, port, user, password, database } = new pg.Client(process.env.DATABASE_URL);
const postgresJs = postgres({ host, port, user, password, database, transform: postgres.camel });
const kysely = new Kysely({ dialect: new PostgresDialect({ pool }), plugins: [new ParseJSONResultsPlugin()] });
const knexClient = knex({ client: "pg", connection: { host, port, user, password, database } });
const contract = defineContract({ requiredCapabilities: [...postgres15, ...postgresDriver] });
const prismaClient = prisma({ contract, pg: pool });
const queries = { pg: "tx.query(text, values)", ...JSON.parse(process.env.QUERIES) };
const transactions = {
  async pg(work) {
    const tx = await pool.connect();
    await tx.query("begin");
    try {
      await work(tx);
      await tx.query("commit");
    } catch (error) {
      await tx.query("rollback");
      throw error;
    } finally {
      tx.release();
    }
  },
  "postgres.js": (work) => postgresJs.begin(work),
  Drizzle: (work) => drizzle(pool).transaction(work),
  Kysely: (work) => kysely.transaction().execute(work),
  Knex: (work) => knexClient.transaction(work),
  "Prisma 8": (work) => prismaClient.transaction(work),
};

const location = { databaseSchema: "my outbox" };
const outbox = new Outbox({ ...location, encoder: (value) => (value instanceof URL ? value.host : undefined) });
const data = { name: "Zoë 😀".repeat(40), lines: [], id: 2n ** 63n };
const options = { tenant: "cus_42", orderingKey: "k", subject: "Zoë", channels: ["a", "b"] };
const timestamp = "2026-01-31T12:00:00.123456Z";
const rollback = new Error("roll back");

for (const [name, transaction] of Object.entries(transactions)) {
  const imports = { sql, CompiledQuery, param };
  const fromGuide = new Function(...Object.keys(imports), "tx", `return (text, values) => ${queries[name]}`);
  const queryOf = (tx) => fromGuide(...Object.values(imports), tx);
  let key;
  await transaction(async (tx) => {
    const query = queryOf(tx);
    await assert.rejects(outbox.enqueue(query, "a", {}, { tenant: null }), TypeError);
    await assert.rejects(outbox.enqueue(query, "a", {}, { deliverAt: new Date() }), TypeError);
    await assert.rejects(outbox.enqueue(query, "a", { total: NaN }), TypeError);
    key = await outbox.enqueue(query, "a.b", data, { ...options, schema: "v1", envelope: true, timestamp });
  });
  const payload = { type: "a.b", timestamp, data };
  const committed = { type: "a.b", payload, idempotencyKey: key, ...options, schema: "a.b/v1" };

  const failing = transaction(async (tx) => {
    await outbox.enqueue(queryOf(tx), "c", [new URL("https://example.com")], { idempotencyKey: "own" });
    const uncommitted = { type: "c", payload: ["example.com"], idempotencyKey: "own", channels: [] };
    assert.deepEqual(await readOutbox(queryOf(tx), location), [committed, uncommitted], name);
    throw rollback;
  });
  await assert.rejects(failing, (error) => error === rollback || assert.fail(error));
  assert.deepEqual(await readOutbox((text, values) => pool.query(text, values), location), [committed], name);

  // Without `return`, a lazy library never runs the statement.
  const forgetful = transaction(async (tx) => {
    await outbox.enqueue(async (text, values) => void queryOf(tx)(text, values), "d", {});
  });
  await assert.rejects(forgetful, /must return/, name);
  await pool.query('truncate "my outbox".relay_outbox');
}
await assert.rejects(outbox.enqueue(async () => [], "a", {}), TypeError);
await assert.rejects(readOutbox(async () => {}), TypeError);
await Promise.all([pool.end(), postgresJs.end(), knexClient.destroy()]);
