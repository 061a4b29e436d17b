import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { answer, problem, random, scripted, settle } from "./helpers.js";
import { current, ends, jwt, put, result, start, streaming } from "./streams.js";

/** Follows an id or a query. `log` has each call of the listener, of onRetry and of onError. */
function watch(t, d, query) {
  const log = [];
  const stop = d.api.view("orders").live(typeof query === "string" ? { id: query } : query, (list) => log.push(list.map((e) => e.id + e.document.n).join(" ")), {
    onRetry: (error) => log.push(`retry ${error.status ?? "-"}`),
    onError: (error) => log.push(`error ${error.status ?? error.message}`),
  });
  t.after(stop);
  return { log, stop };
}

/** Returns a daemon with the queries a and b, which have their first results. */
async function pair(t, options) {
  const d = streaming(t, options);
  const [a, b] = [watch(t, d, "a"), watch(t, d, "b")];
  await d.tick();
  await d.send("a", result("a"));
  await d.send("b", result("b"));
  return { d, a, b };
}

/** Makes the process a browser's tab. It returns a function that sets the visibility. */
function tab(t) {
  const document = (globalThis.document = new EventTarget());
  t.after(() => delete globalThis.document);
  return (visibilityState) => Object.assign(document, { visibilityState }).dispatchEvent(new Event("visibilitychange"));
}

test("equal queries use one stream, and a late one gets the result at once", async (t) => {
  const d = streaming(t);
  const first = watch(t, d, { filter: { x: 1, y: 2 } });
  await settle();
  await d.send("orders", result("a"));
  const late = watch(t, d, { filter: { y: 2, x: 1 } });
  await settle();
  assert.deepEqual(late.log, ["a0"]);
  first.stop();
  await d.tick(5000);
  await d.send("orders", put("a", 1) + current("2"));
  late.stop();
  assert.deepEqual([first.log, late.log, d.requests.length, d.carried()], [["a0"], ["a0", "a1"], 1, []]);
});

for (const token of ["0/A0@7-1", "xid:7"]) {
  test(`a late query gets no result from before the write ${token}`, async (t) => {
    const { d, a } = await pair(t, { reply: (r) => (r.path.endsWith("sync") ? answer({ position: "0/A0@7-1" }, "0/A0@7-1") : undefined) });
    d.api.wrote(token);
    const late = watch(t, d, "a");
    await settle();
    await d.send("a", put("a", 1) + current("2", "0/9A@7-1"));
    await d.tick();
    assert.deepEqual(d.open()[0].queries.map((q) => q.after), ["0/A0@7-1", "0/99@7-1"]);
    await d.send("a", start("a") + put("a", 2) + current("3", "0/A0@7-1"));
    assert.deepEqual([a.log, late.log], [["a0", "a1", "a2"], ["a2"]]);
  });
}

test("a listener that throws or empties its list leaves the others alone", async (t) => {
  const { d, a } = await pair(t);
  await new Promise((onError) => d.orders.live({ id: "a" }, (list) => assert.fail(list.pop().id), { onError }));
  await d.send("a", put("x") + current("2"));
  assert.deepEqual(a.log, ["a0", "a0 x0"]);
});

test("changes of the set cost one request, and the other queries notice nothing", async (t) => {
  const { d, a, b } = await pair(t);
  await d.send("a", put("a", 9));
  b.stop();
  const c = watch(t, d, "c");
  await d.tick(10);
  watch(t, d, "d");
  await d.tick();
  assert.deepEqual([d.requests.map((r) => r.path), d.carried()], [["/v1/live", "/v1/live"], ["a c d"]]);
  assert.deepEqual(d.open()[0].queries.map((q) => q.last_event_id), ["after-a", undefined, undefined]);
  await d.send("c", start("c"));
  await d.send("a", start("a") + current("2"));
  await d.send("c", put("c") + current("2"));
  c.stop();
  await d.tick(1000);
  assert.deepEqual([a.log, c.log, d.carried()], [["a0"], ["c0"], ["a d"]]);
});

test("a query that returns at once costs no request", async (t) => {
  const { d, b } = await pair(t);
  b.stop();
  const again = watch(t, d, "b");
  await d.tick(5000);
  assert.deepEqual([again.log, d.requests.length], [["b0"], 1]);
});

test("a problem concerns only its query", async (t) => {
  const { d, a, b } = await pair(t);
  await d.send("b", put("b", 9) + ends(429));
  const late = watch(t, d, "b");
  await d.tick(5000);
  await d.send("b", start("b") + current("2") + ends(404));
  await d.send("a", put("a", 1) + current("2"));
  assert.deepEqual([b.log, late.log], [["b0", "retry 429", "", "error 404"], ["retry 429", "b0", "", "error 404"]]);
  assert.deepEqual([a.log, d.requests.length], [["a0", "a1"], 1]);
});

test("after a failover, the queries continue without their tokens", async (t) => {
  const { d, a } = await pair(t);
  watch(t, d, "c");
  await d.tick();
  for (const name of "abc") await d.send(name, ends(410, { wanted: "0/99@7-1" }));
  await d.open()[0].stream.close();
  await d.tick();
  assert.deepEqual([d.open()[0].queries.map((q) => q.after), a.log], [[null, null, null], ["a0"]]);
});

test("the queries of a lost connection return together", async (t) => {
  const { d, a } = await pair(t);
  await d.tick(45_000, 1000, 250);
  assert.deepEqual([d.carried(), d.requests.length, a.log], [["a b"], 2, ["a0", "retry -"]]);
});

test("an expired credential is refreshed once for all queries", async (t) => {
  let exp = 0;
  const { d, a } = await pair(t, { token: ({ refresh }) => jwt({ sub: "ann", exp: refresh ? ++exp : exp }) });
  await d.send("b", ends(401));
  await d.tick(1000, 250);
  assert.deepEqual([exp, d.open().map((r) => r.queries.length), a.log], [1, [2], ["a0", "retry 401"]]);
});

test("a connection carries at most 100 queries and 64 KiB", async (t) => {
  const d = streaming(t);
  for (let i = 0; i < 120; i++) watch(t, d, String(i).padEnd(i < 100 ? 1 : 4000, "x"));
  await d.tick();
  assert.deepEqual(d.open().map((r) => r.queries.length), [100, 15, 5]);
});

const refusals = {
  404: () => problem(404),
  403: () => new Response("<html>", { status: 403 }),
  "a proxy's 502": () => new Response("", { status: 502 }),
  "a web page": () => new Response("<html>"),
  "a failed preflight": () => Promise.reject(new TypeError("Failed to fetch")),
};
for (const [name, refuse] of Object.entries(refusals)) {
  test(`after ${name}, each query gets its own stream`, async (t) => {
    const { d, a, b } = await pair(t, { reply: (r) => r.body && refuse() });
    assert.deepEqual([d.carried(), a.log, b.log], [["a", "b"], ["a0"], ["b0"]]);
    a.stop();
    assert.deepEqual(d.carried(), ["b"]);
  });
}

test("an outage does not end the sharing", async (t) => {
  let down = true;
  const { d } = await pair(t, { reply: () => (down ? Promise.reject(new TypeError("Failed to fetch")) : undefined) });
  down = false;
  await d.tick(1000, 250);
  assert.deepEqual(d.carried(), ["a b"]);
});

for (const [options, carried] of [[{ shareQueries: false }, ["a b a"]], [{ shareConnection: false }, ["a", "b"]], [{ hiddenMs: false }, ["a b"]]]) {
  test(`${JSON.stringify(options)} turns that off`, async (t) => {
    tab(t)("hiddenMs" in options ? "hidden" : "visible");
    const { d } = await pair(t, options);
    watch(t, d, "a");
    await d.tick(20_000);
    assert.deepEqual(d.carried(), carried);
  });
}

test("wrong options throw", () => {
  for (const name of ["waitFor", "shareQueries", "shareConnection", "hiddenMs"]) assert.throws(() => scripted([], { [name]: "no" }), new RegExp(name));
  assert.doesNotThrow(() => scripted([], { hiddenMs: null }));
});

test("by default, a hidden tab keeps its connection", async (t) => {
  tab(t)("hidden");
  const { d } = await pair(t);
  await d.tick(20_000);
  assert.deepEqual(d.carried(), ["a b"]);
});

test("with hiddenMs, a hidden tab releases its connection, and resumes", async (t) => {
  const show = tab(t);
  const { d, a } = await pair(t, { hiddenMs: 10_000 });
  show("hidden");
  await d.tick(9999);
  show("visible");
  await d.tick(9999);
  assert.deepEqual(d.carried(), ["a b"]);
  show("hidden");
  await d.tick(10_000, 600_000, 600_000);
  assert.deepEqual([d.carried(), d.requests.length], [[], 1]);
  show("visible");
  await d.tick();
  await d.send("a", start("a", "x") + put("x") + current("2"));
  assert.deepEqual([d.open()[0].queries.map((q) => q.last_event_id), a.log], [["after-a", "after-b"], ["a0", "a0 x0"]]);
});

test("a logout empties the results of a hidden tab", async (t) => {
  tab(t)("hidden");
  let key = "ann";
  const { d, a } = await pair(t, { token: () => key, hiddenMs: 10_000 });
  await d.tick(10_000);
  key = null;
  d.api.credentialChanged();
  await settle();
  assert.deepEqual(a.log, ["a0", "", "retry -"]);
});

test("in a tab, a renewed JWT shares the result, and another user does not", async (t) => {
  tab(t);
  const claims = { sub: "ann", exp: 1 };
  const { d, a, b } = await pair(t, { token: () => jwt(claims) });
  claims.exp++;
  const renewed = watch(t, d, "a");
  await settle();
  assert.deepEqual(renewed.log, ["a0"]);
  claims.sub = "bob";
  const bob = watch(t, d, "a");
  await d.tick(250, 1000, 250);
  await d.send("a", result("x"));
  assert.deepEqual([bob.log, a.log, b.log, d.carried()], [["x0"], ["a0", "", "retry -", "x0"], ["b0", "", "retry -"], ["a b"]]);
});

test("on a server, only equal credentials share a result", async (t) => {
  const visitor = new AsyncLocalStorage();
  const d = streaming(t, { token: () => visitor.getStore() });
  const visit = (token) => visitor.run(token, () => watch(t, d, "a"));
  const ann = visit(jwt({ sub: "ann" }));
  await settle();
  await d.send("a", result("a"));
  const others = [jwt({ sub: "ann" }), `${jwt({ sub: "ann" })}-wrong`, jwt({ sub: "bob" })].map(visit);
  await d.tick();
  assert.deepEqual([[ann, ...others].map((w) => w.log), d.carried()], [[["a0"], ["a0"], [], []], ["a", "a", "a"]]);
});

test("on a server, two users do not share a refresh", async () => {
  const visitor = new AsyncLocalStorage();
  const token = async ({ refresh }) => (await settle(), `${visitor.getStore()}-${refresh ? "new" : "old"}`);
  const { orders } = scripted(({ headers }) => (headers.get("Authorization").endsWith("old") ? problem(401) : answer({ by: headers.get("Authorization") })), { token });
  assert.deepEqual(await Promise.all(["ann", "bob"].map((name) => visitor.run(name, () => orders.get(1)))), [{ by: "Bearer ann-new" }, { by: "Bearer bob-new" }]);
});

test("random starts, stops, writes and outages end with the newest results, on one connection", async (t) => {
  const [next, show, d] = [random(t), tab(t), streaming(t, { hiddenMs: 10_000 })];
  const running = [];
  let written = 1;
  /** Sends the oldest state that the query allows, or the newest one. */
  const serve = async (newest) => {
    for (const q of d.open().flatMap((r) => r.queries)) {
      q.n = newest ? written : (q.n ?? parseInt(q.after?.slice(2) ?? "1"));
      await d.send(q.name, start(q.name) + put(q.name, q.n) + current("id", `0/${q.n}@7-1`));
    }
  };
  const add = (name = "abcd"[next(4)]) => running.push({ ...watch(t, d, name), name, least: written });
  const steps = [add, add, () => running.splice(next(running.length), 1)[0]?.stop(), () => d.api.wrote(`0/${++written}`), () => serve(next(2)), () => serve(false),
    () => d.tick(next(300)), () => d.tick(next(12_000)), () => d.open()[0]?.stream.close(), () => show(next(3) ? "visible" : "hidden")];
  add("a");
  add("b");
  await d.tick();
  await serve(true);
  for (let i = 0; i < 400; i++) {
    await steps[next(steps.length)]();
    assert.ok(d.open().length <= 1, String(d.carried()));
  }
  show("visible");
  for (let i = 0; i < 3; i++) await d.tick(30_000, 250).then(() => serve(true));
  for (const { log, name, least } of running) {
    const shown = log.filter((line) => line !== "retry -");
    assert.ok(shown.every((line) => Number(line.slice(1)) >= least), `${shown} after write ${least}`);
    assert.equal(shown.at(-1), name + written);
  }
});
