// Drive every operation through Svix's JavaScript SDK. test_javascript.py runs this with the SDK's path.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const { Svix, Webhook, WebhookVerificationError, MessageStatus } = await import(pathToFileURL(process.argv[2]));
const { SVIX_SERVER_URL: serverUrl, SVIX_AUTH_TOKEN: token } = process.env;
const client = new Svix(token, { serverUrl });
const svix = process.argv[3] === "null" ? passingNulls(client) : client;

// Wrap a resource so that every field that a call omits is null.
function passingNulls(resource) {
  // The SDK would send a null idempotency key as the text "null".
  const get = (fields, name) => fields[name] ?? (name === "idempotencyKey" ? undefined : null);
  const withNulls = (argument) => (typeof argument === "object" ? new Proxy(argument, { get }) : argument);
  return new Proxy(resource, {
    get: (_, name) =>
      typeof resource[name] === "function"
        ? (...given) => resource[name](...[...given, {}, {}].map(withNulls))
        : passingNulls(resource[name]),
  });
}

const received = [];
let status = 200;
const receiver = createServer(async (request, response) => {
  received.push({ path: request.url, headers: request.headers, body: Buffer.concat(await request.toArray()) });
  response.writeHead(request.url === "/hook" ? status : 200).end("thanks");
}).listen(0, "127.0.0.1");
await once(receiver, "listening");
const origin = `http://127.0.0.1:${receiver.address().port}`;

async function eventually(check) {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(20)) {
    const result = await check();
    if (result) return result;
  }
  assert.fail(`never true: ${check}`);
}

const ids = (list) => list.data.map((each) => each.id);
const verify = (key, { body, headers }) => new Webhook(key).verify(body, headers);
const arrival = (message, number = 1) =>
  eventually(() => received.filter((each) => each.headers["svix-id"] === message.id)[number - 1]);
const post = (fields) => svix.message.create("ada", { eventType: "invoice.paid", payload: { total: 5 }, ...fields });
const attempts = (message, count) =>
  eventually(async () => {
    const { data } = await svix.messageAttempt.listByMsg("ada", message.id, { withContent: true });
    return data.length >= count && data;
  });
const finished = (task) => eventually(async () => (await svix.backgroundTask.get(task.id)).status === "finished");
const since = new Date(Date.now() - 60_000);

async function eventTypes() {
  const schemas = { 1: { type: "object", examples: [{ total: 1 }] } };
  await svix.eventType.create({ name: "invoice.paid", description: "Paid", schemas });
  await svix.eventType.upsert("invoice.voided", { description: "Void" });
  await svix.eventType.patch("invoice.voided", { description: "Voided" });
  assert.equal((await svix.eventType.get("invoice.voided")).description, "Voided");
  await svix.eventType.delete("invoice.voided");
  assert.deepEqual((await svix.eventType.list()).data.map((each) => each.name), ["invoice.paid"]);
}

async function applications() {
  const { id } = await svix.application.create({ name: "Ada", uid: "ada" });
  assert.equal((await svix.application.getOrCreate({ name: "Other", uid: "ada" })).id, id);
  await assert.rejects(svix.application.create({ name: "Other", uid: "ada" }), { code: 409 });
  await svix.application.upsert("ada", { name: "Ada L.", uid: "ada" });
  await svix.application.patch(id, { uid: "ada", metadata: { plan: "pro" } });
  const { name, metadata } = await svix.application.get("ada");
  assert.deepEqual([name, metadata], ["Ada L.", { plan: "pro" }]);
  assert.deepEqual(ids(await svix.application.list()), [id]);
}

async function endpoints() {
  const { id } = await svix.endpoint.create("ada", { url: `${origin}/old`, uid: "hook" });
  await svix.endpoint.upsert("ada", id, { url: `${origin}/hook`, uid: "hook", channels: ["eu"] });
  await svix.endpoint.patch("ada", "hook", { uid: "hook", channels: null, eventTypes: ["invoice.paid"] });
  const { url, channels, eventTypes } = await svix.endpoint.get("ada", "hook");
  assert.deepEqual([url, channels ?? null, eventTypes], [`${origin}/hook`, null, ["invoice.paid"]]);
  assert.deepEqual(ids(await svix.endpoint.list("ada")), [id]);
  await svix.endpoint.setHeaders("ada", id, { headers: { "x-a": "1" } });
  await svix.endpoint.patchHeaders("ada", id, { headers: { "x-b": "2" } });
  assert.deepEqual((await svix.endpoint.getHeaders("ada", id)).headers, { "x-a": "1", "x-b": "2" });
}

async function messagesAndAttempts() {
  const message = await post({ eventId: "inv_1" });
  await assert.rejects(post({ eventId: "inv_1" }), { code: 409 });
  await assert.rejects(post({ eventType: "not valid" }), { code: 422 });
  assert.deepEqual((await svix.message.get("ada", "inv_1", { withContent: true })).payload, { total: 5 });
  assert.deepEqual(ids(await svix.message.list("ada", { after: since, eventTypes: ["invoice.paid"] })), [message.id]);

  const [attempt] = await attempts(message, 1);
  assert.deepEqual([attempt.status, attempt.response], [MessageStatus.Success, "thanks"]);
  assert.deepEqual(ids(await svix.messageAttempt.listByEndpoint("ada", "hook")), [attempt.id]);
  assert.deepEqual(ids(await svix.messageAttempt.listAttemptedMessages("ada", "hook")), [message.id]);
  assert.deepEqual(ids(await svix.messageAttempt.listAttemptedDestinations("ada", "inv_1")), [attempt.endpointId]);
  assert.equal((await svix.endpoint.getStats("ada", "hook")).success, 1);
  await svix.messageAttempt.expungeContent("ada", message.id, attempt.id);
  assert.equal((await svix.messageAttempt.get("ada", message.id, attempt.id)).response, "EXPUNGED");
  await svix.messageAttempt.resend("ada", message.id, "hook");
  await attempts(message, 2);
  await svix.message.expungeContent("ada", message.id);
  await assert.rejects(svix.messageAttempt.resend("ada", message.id, "hook"), { code: 400 });

  const example = await svix.endpoint.sendExample("ada", "hook", { eventType: "invoice.paid" });
  assert.deepEqual(JSON.parse((await arrival(example)).body), { total: 1 });
}

async function signatures() {
  const { key: oldKey } = await svix.endpoint.getSecret("ada", "hook");
  const before = await arrival(await post());
  await svix.endpoint.rotateSecret("ada", "hook");
  const { key: newKey } = await svix.endpoint.getSecret("ada", "hook");
  const during = await arrival(await post());
  verify(oldKey, before);
  verify(oldKey, during);
  verify(newKey, during);
  assert.throws(() => verify(newKey, before), WebhookVerificationError);
}

async function replays() {
  status = 500;
  const failed = await post();
  await attempts(failed, 1);
  status = 200;
  await finished(await svix.endpoint.recover("ada", "hook", { since }));
  await eventually(async () => (await attempts(failed, 2))[0].status === MessageStatus.Success);

  const late = await svix.endpoint.create("ada", { url: `${origin}/late` });
  const copies = async () => (await svix.messageAttempt.listByMsg("ada", failed.id, { endpointId: late.id })).data.length;
  await finished(await svix.endpoint.replayMissing("ada", late.id, { since }));
  await eventually(async () => (await copies()) === 1);
  const task = await svix.endpoint.bulkReplay("ada", late.id, { since });
  await eventually(async () => (await copies()) === 2);
  assert.ok(ids(await svix.backgroundTask.list()).includes(task.id));
  await svix.endpoint.delete("ada", late.id);
  await assert.rejects(svix.endpoint.get("ada", late.id), { code: 404 });
}

async function operationalWebhooks() {
  const api = svix.operationalWebhook.endpoint;
  const { id } = await api.create({ url: `${origin}/old` });
  await api.upsert(id, { url: `${origin}/operations`, eventTypes: ["endpoint.updated"] });
  assert.deepEqual((await api.get(id)).eventTypes, ["endpoint.updated"]);
  assert.deepEqual(ids(await api.list()), [id]);
  await api.setHeaders(id, { headers: { "x-a": "1" } });
  assert.deepEqual((await api.getHeaders(id)).headers, { "x-a": "1" });
  await api.rotateSecret(id);

  await svix.endpoint.patch("ada", "hook", { uid: "hook", description: "Changed" });
  const request = await eventually(() => received.find((each) => each.path === "/operations"));
  verify((await api.getSecret(id)).key, request);
  const { type, data } = JSON.parse(request.body);
  assert.deepEqual([type, data.appUid, data.endpointUid], ["endpoint.updated", "ada", "hook"]);
  await api.delete(id);
}

async function portalTokens() {
  const portal = new Svix((await svix.authentication.appPortalAccess("ada", {})).token, { serverUrl });
  assert.deepEqual(ids(await portal.message.list("ada")), ids(await svix.message.list("ada")));
  await portal.authentication.logout();
  await assert.rejects(portal.message.list("ada"), { code: 401 });
}

await svix.health.get();
await eventTypes();
await applications();
await endpoints();
await messagesAndAttempts();
await signatures();
await replays();
await operationalWebhooks();
await portalTokens();
await svix.application.delete("ada");
await assert.rejects(svix.application.get("ada"), { code: 404 });
receiver.close().closeAllConnections();
console.log("done");
