import assert from "node:assert/strict";
import { test } from "node:test";
import { answer, problem, scripted, settle } from "./helpers.js";
import { connection, current, ends, jwt, order, put, remove, start } from "./streams.js";

/** Follows a query with mocked timers. `shown` has each result as text, such as "a0 b1". */
async function follow(t, replies, { query = { filter: { status: "paid" } }, live, ...options } = {}) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const f = { ...scripted(replies, options), shown: [], errors: [], delays: [], connects: 0 };
  f.stop = f.orders.live(query, (list) => f.shown.push(list.map((e) => e.id + e.document.n).join(" ")), {
    onError: (error) => f.errors.push(error),
    onRetry: (_, delayMs) => f.delays.push(delayMs),
    onConnect: () => f.connects++,
    ...live,
  });
  f.tick = (ms) => (t.mock.timers.tick(ms), settle());
  f.reconnect = () => f.tick(f.delays.at(-1));
  f.header = (name) => f.requests.map((r) => r.headers.get(name));
  t.after(f.stop);
  await settle();
  return f;
}

test("only whole batches with changes reach the listener", async (t) => {
  const c = connection(start("b", "a") + put("b") + put("a"));
  const f = await follow(t, [c.reply]);
  assert.deepEqual(f.shown, []);
  await c.write(current("1") + "event: future\ndata: ?\n\n" + current("2") + put("a", 1) + put("a", 2) + remove("b") + put("c"));
  assert.deepEqual(f.shown, ["a0 b0"]);
  await c.write(current("3") + remove("unknown") + current("4"));
  assert.deepEqual(f.shown, ["a0 b0", "a2 c0"]);
  assert.equal(f.api.position, "0/99@7-1");
  assert.equal(f.connects, 1);
});

test("it resumes after the last whole batch", async (t) => {
  const first = connection(`retry: 4321\n\n${start("a", "b")}${put("a")}${put("b")}${current("1")}${put("a", 9)}${put("x")}`);
  const f = await follow(t, [first.reply, connection(start("a", "c") + put("c") + current("2")).reply]);
  await first.close();
  await f.tick(4320);
  assert.equal(f.requests.length, 1);
  await f.tick(1);
  assert.deepEqual(f.header("Last-Event-ID"), [null, "1"]);
  assert.deepEqual(f.tokens(), [undefined, "0/99@7-1"]);
  assert.deepEqual(f.shown, ["a0 b0", "a0 c0"]);
  assert.equal(f.connects, 2);
});

test("it begins again if a resumed result lacks a document", async (t) => {
  const replies = [start() + current("1") + ends(503), start("a") + current("2"), start("a") + put("a") + current("3")];
  const f = await follow(t, replies.map((text) => connection(text).reply));
  await f.reconnect();
  await f.reconnect();
  assert.deepEqual(f.header("Last-Event-ID"), [null, "1", null]);
  assert.deepEqual(f.shown, ["", "a0"]);
});

test("delays grow up to a bound, and a batch resets them", async (t) => {
  const failures = [() => Promise.reject(new Error("refused")), problem(502), problem(504), new Response("<html>"), connection("event: put\ndata: {\n\n").reply,
    connection(ends(429)).reply, problem(500), problem(429, {}, { "Retry-After": "86400" })];
  const f = await follow(t, [...failures, connection(start() + current("1") + ends(503)).reply]);
  for (let i = 0; i < failures.length; i++) await f.reconnect();
  const most = [1000, 2000, 4000, 8000, 16000, 30000, 30000];
  most.forEach((ms, i) => assert.ok(f.delays[i] >= ms / 2 && f.delays[i] <= ms, String(f.delays)));
  assert.deepEqual(f.delays.slice(most.length), [60000, 1000]);
  assert.deepEqual(f.errors, []);
});

test("a silent connection is replaced", async (t) => {
  const c = connection(start() + current("1"));
  const f = await follow(t, [c.reply, () => new Promise(() => undefined), connection().reply]);
  await f.tick(44_999);
  await c.write(": still here\n");
  await f.tick(44_999);
  assert.equal(f.requests[0].signal.aborted, false);
  await f.tick(1);
  assert.equal(f.requests[0].signal.aborted, true);
  await f.reconnect();
  await f.tick(45_000);
  await f.reconnect();
  assert.equal(f.requests.length, 3);
});

for (const status of [403, 404, 422]) {
  test(`${status} clears the result and ends the query`, async (t) => {
    const f = await follow(t, [connection(start("a") + put("a") + current("1") + put("b") + ends(status)).reply]);
    await f.tick(100_000);
    assert.deepEqual([f.shown, f.errors.map((e) => e.status), f.requests.length], [["a0", ""], [status], 1]);
  });
}

test("an expired credential is replaced once for each expiry", async (t) => {
  let version = 0;
  const token = ({ refresh }) => jwt({ sub: "ann", exp: refresh ? ++version : version });
  const replies = [start("a") + put("a") + current("1") + ends(401), start("a") + current("2") + ends(401), ends(401)];
  const f = await follow(t, replies.map((text) => connection(text).reply), { token });
  await f.reconnect();
  assert.deepEqual(f.shown, ["a0"]);
  await f.reconnect();
  assert.deepEqual(f.header("Authorization"), [0, 1, 2].map((exp) => `Bearer ${jwt({ sub: "ann", exp })}`));
  assert.deepEqual([f.shown, f.errors.map((e) => e.status)], [["a0", ""], [401]]);
});

test("the result is empty while no new credential can be had", async (t) => {
  let offline = true;
  const token = ({ refresh }) => (refresh && offline ? Promise.reject(new Error("offline")) : "jwt");
  const batch = start("a") + put("a") + current("1");
  const f = await follow(t, [connection(batch + ends(401)).reply, connection(batch).reply], { token });
  await f.reconnect();
  offline = false;
  await f.reconnect();
  assert.deepEqual([f.shown, f.header("Last-Event-ID"), f.errors], [["a0", "", "a0"], [null, null], []]);
});

test("tokens apply to live queries", async (t) => {
  const { api, orders, requests, tokens } = scripted([answer({}, "0/20@7-1"), problem(410, { wanted: "0/20@7-1" }), connection().reply]);
  api.wrote("xid:7");
  t.after(orders.live({ id: "a b" }, () => undefined));
  await settle();
  assert.deepEqual(tokens(), ["xid:7", "0/20@7-1", undefined]);
  assert.equal(requests[2].path, "/v1/live/orders/a%20b");
});

test("stop ends the query at once, also inside the listener", async () => {
  const { orders, requests } = scripted([connection(start() + current("1") + put("a") + current("2")).reply]);
  const calls = [];
  const stop = orders.live({ lookup: { a: 1 } }, (list) => (calls.push(list), stop()), { onError: (e) => calls.push(e), onRetry: (e) => calls.push(e) });
  orders.live({ id: 1 }, (list) => calls.push(list), { signal: AbortSignal.abort() });
  await settle();
  assert.deepEqual([calls, requests.length, requests[0].signal.aborted], [[[]], 1, true]);
});

test("a signal ends the wait for the next connection", async (t) => {
  const controller = new AbortController();
  const f = await follow(t, [problem(503)], { live: { signal: controller.signal } });
  controller.abort();
  await f.tick(100_000);
  assert.deepEqual([f.requests.length, f.errors], [1, []]);
});

test("an exception of the listener ends the query", async () => {
  const { orders, requests } = scripted([connection(start() + current("1")).reply]);
  const thrown = new Error("render");
  const listener = () => {
    throw thrown;
  };
  assert.equal(await new Promise((onError) => orders.live({ id: 1 }, listener, { onError })), thrown);
  assert.equal(requests[0].signal.aborted, true);
});

test("a wrong query throws at once", () => {
  const { orders } = scripted([]);
  for (const query of [{}, { id: 1, filter: {} }, { id: ".." }, { filter: undefined }, { lookup: { filter: "x" } }, { limit: 5 }, { id: 1, sort: ["n"] }, { sort: "n" },
    { lookup: { limit: 1 }, sort: ["n"] }, { sort: ["n"], size: 5 }]) {
    assert.throws(() => orders.live(query, () => undefined), TypeError);
  }
  for (const limit of [0, 1.5, "5"]) assert.throws(() => orders.live({ sort: ["n"], limit }, () => undefined), RangeError);
});

test("a document that a new connection repeats is no change", async (t) => {
  const first = connection(start("a") + put("a") + current("1"));
  const f = await follow(t, [first.reply, connection(start("a") + put("a") + current("2")).reply]);
  await first.close();
  await f.reconnect();
  assert.equal(f.connects, 2);
  assert.deepEqual(f.shown, ["a0"]);
});

const notices = {
  "a batch": (_, c) => c.write(put("a", 1) + current("2")),
  "a heartbeat": (_, c) => c.write(current("2")),
  "a read": (f) => f.orders.get(1),
  "a reconnection": (f, c) => c.close().then(f.reconnect),
  credentialChanged: (f) => f.api.credentialChanged(),
  "credentialChanged without a connection": (f, c) => c.close().then(() => f.api.credentialChanged()),
};
for (const [name, notice] of Object.entries(notices)) {
  test(`${name} makes the query follow another user`, async (t) => {
    let org = 1;
    const streams = [connection(start("a") + put("a") + current("1")), connection()];
    const f = await follow(t, (r) => (r.path.includes("live") ? streams[org - 1].reply : answer({})), { token: () => jwt({ sub: "ann", org }) });
    org = 2;
    await notice(f, streams[0]);
    await settle();
    assert.deepEqual([f.shown, f.requests[0].signal.aborted], [["a0", ""], true]);
    await f.tick(1000);
    await streams[1].write(start("b") + put("b") + current("3"));
    assert.deepEqual([f.shown, f.errors, f.header("Last-Event-ID").at(-1)], [["a0", "", "b0"], [], null]);
  });
}

test("a logout ends the query, and its first result is not shown", async (t) => {
  let key = "key";
  const c = connection();
  const f = await follow(t, [c.reply, problem(401), problem(401)], { token: () => key });
  key = null;
  await c.write(start("a") + put("a") + current("1"));
  await f.tick(1000);
  assert.deepEqual([f.shown, f.errors.map((e) => e.status)], [[], [401]]);
});

test("a new JWT of the same user keeps the connection", async (t) => {
  let [exp, serial] = [0, 0];
  const c = connection(start("a") + put("a") + current("1"));
  const f = await follow(t, [c.reply], { token: () => jwt({ sub: "ann", exp, serial: serial++ }) });
  exp++;
  await c.write(put("a", 1) + current("2"));
  assert.deepEqual([f.shown, f.requests.length], [["a0", "a1"], 1]);
});

test("a window keeps the daemon's order", async (t) => {
  const c = connection(start("c", "a") + put("a") + put("c") + current("1"));
  const f = await follow(t, [c.reply], { query: { sort: ["-n", "id"], limit: 2 } });
  await c.write(put("c", 1) + current("2") + remove("a") + put("d") + order("d", "c") + current("3") + order("c", "d") + current("4"));
  await c.write(start("d", "c") + current("5"));
  assert.deepEqual(f.requests[0].query, { sort: "-n,id", limit: "2" });
  assert.deepEqual(f.shown, ["c0 a0", "c1 a0", "d0 c1", "c1 d0", "d0 c1"]);
});

test("a lookup may have a field named sort", async (t) => {
  const f = await follow(t, [connection(start("b", "a") + put("b") + put("a") + current("1")).reply], { query: { lookup: { sort: "x" } } });
  assert.deepEqual([f.requests[0].query, f.shown], [{ sort: "x" }, ["a0 b0"]]);
});

test("a second start replaces the result and the unfinished batch", async (t) => {
  const c = connection(start("a", "b") + put("a") + put("b") + current("1"));
  const f = await follow(t, [c.reply]);
  await c.write(put("b", 9) + start("b", "c") + put("c") + current("2") + start() + current("3"));
  assert.deepEqual([f.shown, f.connects, f.delays], [["a0 b0", "b0 c0", ""], 1, []]);
});
