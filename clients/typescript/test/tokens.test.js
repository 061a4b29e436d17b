import assert from "node:assert/strict";
import { test } from "node:test";
import { answer, deferred, epoch, problem, scripted, settle } from "./helpers.js";

const at = (lsn) => answer({}, `${lsn}@${epoch}`);

test("the newest position is sent, whatever the order of writes and answers", async () => {
  const { api, orders, tokens } = scripted([at("0/5"), at("1/A0"), at("0/7"), at("1/A0")]);
  await orders.get(1);
  for (const token of ["0/FFFFFFFF", "1/a\n", "1/9"]) api.wrote(token);
  for (let i = 0; i < 3; i++) await orders.get(1);
  assert.deepEqual(tokens(), [undefined, "1/a", `1/A0@${epoch}`, `1/A0@${epoch}`]);
});

test("wrote refuses what is no token", () => {
  const { api } = scripted([]);
  for (const token of ["", "0/", "xid:0", "xid:1 2", "7341", "0/1@x", 7341, undefined]) assert.throws(() => api.wrote(token), TypeError);
  for (let i = 1; i <= 1000; i++) api.wrote(`xid:${i}`);
  api.wrote("xid:1");
  assert.throws(() => api.wrote("xid:1001"), RangeError);
});

test("concurrent reads resolve each xid once, before they read", async () => {
  const { api, orders, tokens } = scripted((r) => at({ "xid:9": "0/20", "xid:8": "0/30" }[r.token] ?? "0/30"));
  api.wrote("xid:9");
  api.wrote("xid:8");
  await Promise.all([orders.get(1), orders.lookup({ a: 1 }), orders.search({})]);
  assert.deepEqual(tokens(), ["xid:9", "xid:8", ...Array(3).fill(`0/30@${epoch}`)]);
});

test("a write during a read is not lost", async () => {
  const slow = deferred();
  const { api, orders, tokens } = scripted([() => slow.promise, at("0/40"), at("0/50")]);
  const read = orders.get(1);
  await settle();
  api.wrote("xid:7");
  api.wrote("0/50");
  slow.resolve(at("0/10"));
  await read;
  await orders.get(1);
  assert.deepEqual(tokens(), [undefined, "xid:7", "0/50"]);
});

test("aborting one read does not fail another that needs the same xid", async () => {
  const { api, orders, tokens } = scripted([() => deferred().promise, at("0/20"), at("0/20")]);
  const first = new AbortController();
  api.wrote("xid:7");
  const aborted = assert.rejects(orders.get(1, { signal: first.signal }), { name: "AbortError" });
  const other = orders.get(2);
  await settle();
  first.abort();
  await Promise.all([aborted, other]);
  assert.deepEqual(tokens(), ["xid:7", "xid:7", `0/20@${epoch}`]);
});

test("a 504 is not repeated, and its token stays", async () => {
  for (const token of ["0/20", "xid:7"]) {
    const { api, orders, requests, tokens } = scripted(() => problem(504, { wanted: token, reached: "0/1" }, { "Retry-After": "1" }), { waitMs: 0.5 });
    api.wrote(token);
    await assert.rejects(orders.get(1), { status: 504, wanted: token, reached: "0/1" });
    await assert.rejects(orders.get(1, { waitMs: 30 }), { status: 504 });
    assert.deepEqual(tokens(), [token, token]);
    assert.deepEqual(requests.map((r) => r.body?.wait ?? r.query.wait), ["1ms", "30ms"]);
  }
});

test("a rolled back transaction is dropped, and the other tokens stay", async () => {
  const { api, orders, tokens } = scripted([problem(409, { wanted: "xid:7" }), at("0/20"), at("0/20")]);
  api.wrote("0/20");
  api.wrote("xid:7");
  await orders.get(1);
  await orders.get(1);
  assert.deepEqual(tokens(), ["xid:7", "0/20", `0/20@${epoch}`]);
});

test("a failover drops the old position, but not a lower one that was written later", async () => {
  const { api, orders, tokens } = scripted([at("9/0"), problem(410, { wanted: "…" }), answer({}, "0/21@7-2")]);
  await orders.get(1);
  api.wrote("0/20");
  await orders.get(1);
  assert.deepEqual(tokens(), [undefined, `9/0@${epoch}`, "0/20"]);
  assert.equal(api.position, "0/21@7-2");
});

test("an unknown transaction fails one read only", async () => {
  const { api, orders } = scripted([problem(422, { errors: [{ location: "body.token", message: "no such transaction" }] }), at("0/1")]);
  api.wrote("xid:99999");
  await assert.rejects(orders.get(1), { status: 422, message: /body.token: no such transaction/ });
  await orders.get(1);
});

test("a view as of a moment is read without the tokens, which stay", async () => {
  const frozen = () => problem(409, { wanted: "0/20", reached: "0/1" });
  const { api, orders, tokens } = scripted([frozen, frozen, at("0/1"), at("0/30"), at("0/30")]);
  api.wrote("0/20");
  api.wrote("xid:7");
  await api.view("january").get(1);
  assert.equal(api.position, "0/20");
  await orders.get(1);
  assert.deepEqual(tokens(), ["xid:7", "0/20", undefined, "xid:7", `0/30@${epoch}`]);
});

test("later pages of a search have no token, and an expired cursor drops none", async () => {
  const { api, orders, tokens } = scripted([answer({ documents: [{ id: "1" }], cursor: "c" }), problem(410)]);
  api.wrote("0/20");
  const hits = orders.searchAll({});
  assert.equal((await hits.next()).value.id, "1");
  await assert.rejects(hits.next(), { status: 410 });
  assert.deepEqual(tokens(), ["0/20", undefined]);
  assert.equal(api.position, "0/20");
});

test("history waits for the client's writes", async () => {
  const { api, orders, requests } = scripted(() => at("0/20"));
  api.wrote("0/20");
  await orders.history("a/b", { from: new Date(0), documents: true });
  assert.deepEqual(requests.map((r) => r.path), ["/v1/views/orders/sync", "/v1/views/orders/a%2Fb/history"]);
  assert.deepEqual(requests[1].query, { from: "1970-01-01T00:00:00.000Z", documents: "true" });
});

test("sessions have their own tokens", async () => {
  const { api, tokens } = scripted(() => at("0/30"));
  api.wrote("0/20");
  await api.session().view("orders").get(1);
  await api.session("0/5").view("orders").get(1);
  assert.deepEqual(tokens(), [undefined, "0/5"]);
  assert.equal(api.position, "0/20");
});

test('with waitFor "writes", a paused view answers a client that has written nothing', async () => {
  const reply = (r) => (r.path.includes("other") ? answer({}, "0/90@7-1") : r.token ? problem(504) : answer({ id: 1 }));
  const { api, orders } = scripted(reply, { waitFor: "writes" });
  await orders.get(1);
  await api.view("other").get(1);
  assert.deepEqual([await orders.get(1), api.position], [{ id: 1 }, undefined]);
});

test('with waitFor "writes", reads still wait for both kinds of token', async () => {
  const reply = (r) => (r.body ? answer({ position: "0/30@7-1" }, "0/30@7-1") : answer({}, "0/90@7-1"));
  const { api, orders, tokens } = scripted(reply, { waitFor: "writes" });
  for (const token of ["0/20", "xid:7"]) {
    api.wrote(token);
    await orders.get(1);
    await orders.get(1);
  }
  assert.deepEqual(tokens(), ["0/20", "0/20@7-1", "xid:7", "0/30@7-1", "0/30@7-1"]);
});
