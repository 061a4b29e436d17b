import assert from "node:assert/strict";
import { test } from "node:test";
import { ConnectionError, Lanternist, ProblemError } from "../dist/index.js";
import { answer, deferred, problem, scripted, settle } from "./helpers.js";

const credentials = (requests) => requests.map((r) => r.headers.get("Authorization"));

test("options are checked, and errors show no secret", async () => {
  for (const url of ["", "localhost:8080", "/api", "ftp://a.invalid", "http://u:secret@a.invalid", "http://a.invalid/?secret", undefined]) {
    assert.throws(() => new Lanternist({ url }), (e) => e instanceof TypeError && !e.message.includes("secret"));
  }
  for (const ms of [-1, NaN, Infinity, "2s"]) assert.throws(() => scripted([], { waitMs: ms }), RangeError);
  await assert.rejects(scripted([], { token: "secret\nx" }).orders.get(1), (e) => e instanceof TypeError && !e.message.includes("secret"));
});

test("ids reach the daemon unchanged", async () => {
  const { orders, requests } = scripted(() => answer({ documents: [] }), { url: "http://daemon.invalid/prefix//" });
  for (const id of ["a b+c", "%2E", "?#&=", "1:2", "é😀", "...", "history", 7, 9007199254740993n]) {
    await orders.get(id);
    const [, route, segment] = /^(.*)\/([^/]*)$/.exec(requests.at(-1).path);
    assert.deepEqual([route, decodeURIComponent(segment)], ["/prefix/v1/views/orders", String(id)]);
  }
  for (const id of ["", ".", "..", "/", "a/../b", "a\\b", "search", "sync", "rebuild", "x".repeat(513)]) {
    assert.equal(await orders.get(id), null);
    assert.deepEqual(requests.at(-1).body.ids, [id]);
  }
  await assert.rejects(orders.get(2 ** 53), RangeError);
  await assert.rejects(orders.get(undefined), TypeError);
  await orders.history("..");
  assert.equal(requests.at(-1).path, "/prefix/v1/views/orders/-/history");
});

test("a missing document is null, and a missing view is an error", async () => {
  const { api, orders } = scripted([problem(404, {}, { "Lanternist-Position": "0/9@7-1" }), problem(404)]);
  assert.equal(await orders.get(1), null);
  assert.equal(api.position, "0/9@7-1");
  await assert.rejects(orders.get(1), { name: "ProblemError", status: 404, detail: "problem 404" });
});

test("read reports an outdated document, also a missing one", async () => {
  for (const outdated of [true, false]) {
    const headers = { "Lanternist-Position": "0/9@7-1", ...(outdated && { "Lanternist-Outdated": "true" }) };
    const { orders, requests } = scripted([new Response('{"n":1}', { headers }), problem(404, {}, headers)]);
    assert.deepEqual(await orders.read(1), { document: { n: 1 }, outdated });
    assert.deepEqual(await orders.read("search"), { document: null, outdated });
    assert.deepEqual([requests[1].path, requests[1].query.document_id], ["/v1/views/orders/-", "search"]);
  }
});

test("parameters of searches and lookups", async () => {
  const { orders, requests } = scripted([answer({}, ""), answer({ documents: [1], cursor: "c" }, ""), answer({ documents: [2] })]);
  await orders.search({ q: "a+b &\ud800", filter: { a: 1 }, sort: ["-a", "b"], facets: ["c"], facetSize: 2, size: 0, singlePage: true, highlight: true, exactTotal: false, approximate: true });
  assert.deepEqual(requests[0].query, {
    q: "a+b &\ufffd", filter: '"a":"1"', sort: "-a,b", facets: "c", facet_size: "2", size: "0", single_page: "true", highlight: "true", exact_total: "false",
    approximate: "true",
  });
  const found = [];
  for await (const entry of orders.lookupAll({ "a&b": "c=d" }, { limit: 1 })) found.push(entry);
  assert.deepEqual(found, [1, 2]);
  assert.deepEqual(requests[2].query, { "a&b": "c=d", limit: "1", cursor: "c" });
  for (const query of [{ filters: {} }, { sort: "a" }, { sort: ["a,b"] }]) await assert.rejects(orders.search(query), TypeError);
  for (const values of [{}, { a: undefined }, { a: null }, { after: "0/0" }]) await assert.rejects(orders.lookup(values), TypeError);
});

test("parameters of a shop's search", async () => {
  const { orders, requests } = scripted([answer({}, ""), answer({}, "")]);
  await orders.search({
    text: "red so", prefix: true, meaning: 0.5, near: { path: "place", lat: 0, lon: -10.75 }, within: 1500, sort: ["_distance"],
    stats: ["a", "b"], ranges: { a: [0, "0.10", 9007199254740993n], at: [new Date(0)] }, ignoreOwnFilter: ["a", "at"], page: 2,
  });
  assert.deepEqual([...requests[0].url.searchParams].map((pair) => pair.join("=")), [
    "text=red so", "prefix=true", "meaning=0.5", "near=place:0,-10.75", "within=1500m", "sort=_distance", "stats=a,b",
    'ranges="a":0,0.10,9007199254740993', 'ranges="at":1970-01-01T00:00:00.000Z', "ignore_own_filter=a,at", "page=2",
  ]);
  await orders.search({ text: "", within: "5km", stats: [], ranges: {}, in: ["a", "b.c"], boost: "_none" });
  assert.deepEqual(requests[1].query, { within: "5km", in: "a,b.c", boost: "_none" });
  const wrong = [
    { in: "a" }, { stats: "a" }, { ranges: "a:1" }, { ranges: { a: [] } }, { ranges: { a: [null] } }, { ranges: { a: ["1,5"] } },
    { near: "place:1,2" }, { near: { path: "place", lat: 1 } }, { near: { path: "place", lat: NaN, lon: 1 } },
  ];
  for (const query of wrong) await assert.rejects(orders.search(query), TypeError);
  await assert.rejects(orders.searchAll({ page: 2 }).next(), TypeError);
  assert.equal(requests.length, 2);
});

test("pins, different values and periods of minutes", async () => {
  const { orders, requests } = scripted([answer({}, "")]);
  await orders.search({ pin: [7n, "a,b"], onlyMatching: "items", facetsByValue: ["a"], distinct: ["a", "b"], groupBy: [{ path: "at", period: "5minutes" }] });
  assert.deepEqual([...requests[0].url.searchParams].map((pair) => pair.join("=")), [
    "pin=7", "pin=a,b", "only_matching=items", "facets_by_value=a", "distinct=a,b", 'group_by=5minutes("at")',
  ]);
  await assert.rejects(orders.search({ pin: "7" }), TypeError);
});

test("vectors is sent only with a token", async () => {
  const { orders, requests } = scripted(() => answer({}));
  for (const cursor of [undefined, undefined, "c"]) await orders.search({ text: "a", meaning: 1, vectors: "wait", cursor });
  assert.deepEqual(requests.map((r) => [r.query.after, r.query.vectors]), [[undefined, undefined], ["0/10@7-1", "wait"], [undefined, undefined]]);
});

test("a 401 gets one new credential", async () => {
  const token = ({ refresh }) => (refresh ? "new" : "old");
  const { orders, requests } = scripted([problem(401), answer({}), problem(401), problem(401)], { token });
  await orders.get(1);
  await assert.rejects(orders.get(1), { status: 401 });
  assert.deepEqual(credentials(requests), ["Bearer old", "Bearer new", "Bearer old", "Bearer new"]);
  await assert.rejects(scripted([problem(401)], { token: "fixed" }).orders.get(1), { status: 401 });
});

test("concurrent requests share a refresh", async () => {
  const renewed = deferred();
  let refreshes = 0;
  const token = ({ refresh }) => (refresh ? (refreshes++, renewed.promise) : "old");
  const { orders } = scripted((r) => (r.headers.get("Authorization") === "Bearer new" ? answer({}) : problem(401)), { token });
  const reads = Promise.all([orders.get(1), orders.get(2), orders.get(3)]);
  await settle();
  renewed.resolve("new");
  await reads;
  assert.equal(refreshes, 1);
});

test("Retry-After is honoured up to retryMs", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { orders, requests } = scripted((r) => problem(r.path.endsWith("1") ? 429 : 503, {}, { "Retry-After": "2" }));
  for (const id of [1, 2]) {
    requests.length = 0;
    const failed = assert.rejects(orders.get(id), { retryAfterMs: 2000 });
    for (const [ms, sent] of [[0, 1], [1999, 1], [1, 2], [2000, 3]]) {
      t.mock.timers.tick(ms);
      await settle();
      assert.equal(requests.length, sent);
    }
    await failed;
  }
  for (const headers of [{}, { "Retry-After": "soon" }, { "Retry-After": "Fri, 01 Jan 2100 00:00:00 GMT" }]) {
    await assert.rejects(scripted([problem(503, {}, headers)]).orders.get(1), { status: 503 });
  }
});

test("a signal ends every wait", async () => {
  const never = () => deferred().promise;
  const waits = [scripted([never]), scripted([], { token: never }), scripted([problem(429, {}, { "Retry-After": "900" })], { retryMs: 1e6 })];
  for (const { orders } of waits) {
    const controller = new AbortController();
    const failed = assert.rejects(orders.get(1, { signal: controller.signal }), (e) => e === "reason");
    await settle();
    controller.abort("reason");
    await failed;
  }
  const { orders, requests } = scripted([]);
  await assert.rejects(orders.get(1, { signal: AbortSignal.abort() }), { name: "AbortError" });
  assert.equal(requests.length, 0);
});

test("answers that are not from the daemon", async () => {
  const cause = new Error("refused");
  await assert.rejects(scripted([() => Promise.reject(cause)]).orders.get(1), (e) => e instanceof ConnectionError && e.cause === cause);
  for (const body of ["<html>", "", "null"]) await assert.rejects(scripted([new Response(body)]).orders.get(1), ConnectionError);
  for (const body of ["<html>Bad Gateway", "", "null", '{"detail":7}', '{"detail":"x","errors":[null]}']) {
    await assert.rejects(scripted([new Response(body, { status: 502 })]).orders.get(1), (e) => e instanceof ProblemError && e.status === 502);
  }
});

test("an error has the code of its problem", async () => {
  for (const [sent, code] of [["view_not_found", "view_not_found"], [undefined, undefined], [7, undefined]]) {
    await assert.rejects(scripted([problem(404, { code: sent })]).orders.get(1), { status: 404, code });
  }
});
