// An application of the installed package. The package comment of clienttest describes its environment.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { test } from "node:test";
import { type Entry, type Filter, Lanternist, type LiveQuery, ProblemError, type TokenSource } from "@lanternist/client";
import type { Views as AllViews } from "./all.js";
import type { Orders, Views } from "./customer.js";

const env = (name: string) => process.env[name] ?? "";
const options = { url: env("LANTERNIST_URL"), waitMs: 30_000, retryMs: 60_000 };
const admin = new Lanternist<AllViews>({ ...options, token: env("LANTERNIST_TOKEN") });

async function backend(route: string, body = ""): Promise<string> {
  const response = await fetch(env("BACKEND_URL") + route, { method: "POST", body });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text;
}

const write = (token: "position" | "xid" | "aborted", sql: string) => backend(`/write?token=${token}`, sql);
const client = (token: string | TokenSource) => new Lanternist<Views>({ ...options, token });
const customer = async (id: number) => client(await backend(`/login?customer=${id}`));
const idsOf = (entries: { id: string }[]) => entries.map((e) => e.id);

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

/** Follows a query. `shows` waits until the result is as wanted, written as "ID:STATUS …". */
function follow(api: Lanternist<Views>, query: LiveQuery<Views["orders"]>) {
  let result: Entry<Orders>[] | undefined;
  let changed = () => {};
  let fail: (error: unknown) => void = () => {};
  const ended = new Promise((resolve) => (fail = resolve));
  const stop = api.view("orders").live(query, (list) => ((result = list), changed()), { onError: fail, signal: AbortSignal.timeout(120_000) });
  const shows = (want: string) =>
    new Promise<void>((resolve, reject) => {
      changed = () => void (result?.map((e) => `${e.id}:${e.document.status}`).join(" ") === want && resolve());
      changed();
      void ended.then(reject);
    });
  return { stop, shows, ended };
}

test("a customer reads own documents, with exact numbers", async () => {
  const orders = (await customer(1)).view("orders");
  const order = await orders.get(1);
  deepEqual([order?.total, order?.serial, order?.extra], ["12345678901234567890.10", "9007199254740993", { big: "9007199254740993", price: 0.1, list: [1, null, "a"] }]);
  deepEqual([order?.customer, order?.items[0]], [{ name: "North Cafe" }, { sku: "LAMP", price: 39.9 }]);
  equal(await orders.get(2), null);
  deepEqual((await orders.sync([1, 2])).missing, ["2"]);
  deepEqual(idsOf(await collect(orders.lookupAll({ customer_id: 1 }, { limit: 2 }))), ["1", "3", "4"]);
  await rejects(new Lanternist({ ...options, token: env("LANTERNIST_JWT_1") }).view("customers").get(1), { name: "ProblemError", status: 404 });
});

test("ids of any form", async () => {
  const orders = (await customer(4)).view("orders");
  const ids = idsOf(await collect(orders.lookupAll({ customer_id: 4 })));
  equal(ids.includes("..") && ids.includes("search"), true);
  for (const id of ids) equal((await orders.get(id))?.id, id);
});

test("every route beside a document is known", async () => {
  const response = await fetch(`${options.url}/openapi.json`, { headers: { Authorization: `Bearer ${env("LANTERNIST_TOKEN")}` } });
  for (const path of Object.keys(((await response.json()) as { paths: object }).paths)) {
    const name = /^\/v1\/views\/\{view\}\/([a-z-]+)$/.exec(path)?.[1];
    if (name) equal(await admin.view("customers").get(name), null);
  }
});

test("a customer reads own writes", async () => {
  const api = await customer(2);
  const orders = api.view("orders");
  for (const kind of ["position", "xid", "position", "xid"] as const) {
    const note = `${kind} ${Math.random()}`;
    api.wrote(await write(kind, `UPDATE orders SET note = '${note}' WHERE id = '2'`));
    const [order, found, page] = await Promise.all([orders.get(2), orders.search({ filter: { note } }), orders.lookup({ customer_id: 2 })]);
    deepEqual([order?.note, found.total, page.documents[0]?.document.note], [note, 1, note]);
  }
  api.wrote(await write("xid", "UPDATE orders SET status = 'paid', margin = 1 WHERE id = '2'"));
  deepEqual((await orders.history(2, { limit: 1 })).changes[0]?.fields, [{ path: "status", was: "placed", is: "paid" }]);
});

test("tokens that the daemon refuses", async () => {
  const api = await customer(1);
  api.wrote(await write("aborted", "UPDATE orders SET status = 'shipped' WHERE id = '1'"));
  api.wrote("FFFF/0@1-1");
  equal((await api.view("orders").get(1))?.status, "paid");
  api.wrote("xid:999999999");
  await rejects(api.view("orders").get(1), { status: 422 });
  equal((await api.view("orders").get(1))?.status, "paid");
  await rejects(api.session("FFFF/0").view("orders").get(1, { waitMs: 1 }), { status: 504 });
});

test("an expired credential is replaced", async () => {
  const api = client(({ refresh }) => backend(`/login?customer=1&seconds=${refresh ? 3600 : -3600}`));
  equal((await api.view("orders").get(1))?.id, "1");
});

test("search", async () => {
  const orders = (await customer(1)).view("orders");
  const odd = (await orders.get(3))?.note ?? "";
  const cases: [Filter<Views["orders"]["search"]>, string[]][] = [
    [{}, ["1", "3", "4"]],
    [{ note: odd }, ["3"]],
    [{ note: { prefix: 'say "hi", a\\b *' } }, ["3"]],
    [{ status: 'x" status:"paid' }, []],
    [{ status: ["paid", "shipped"], note: { exists: false } }, ["4"]],
    [{ status: { not: "paid" }, gift: false }, ["3", "4"]],
    [{ status: [] }, []],
    [{ or: [{ status: "paid", gift: false }, { note: { exists: false } }, { note: ") | (id:*" }] }, ["1", "4"]],
    [{ nor: [{ status: "paid" }, { or: [{ serial: 4 }, { status: [] }] }] }, ["3"]],
    [{ serial: 9007199254740993n, "items.sku": "LAMP" }, ["1"]],
    [{ total: { gte: 300, lt: "310.01" }, placed_at: { gt: new Date(0) } }, ["3"]],
  ];
  for (const [filter, want] of cases) deepEqual(idsOf(await collect(orders.searchAll({ filter, sort: ["id"], size: 2 }))), want);
  const page = await orders.search({ q: "desk", facets: ["status"], facetSize: 1, highlight: true, exactTotal: true, singlePage: true });
  deepEqual([page.documents[0]?.highlight, page.facets?.[0]?.values], [{ note: ["brass <em>desk</em> lamp"] }, [{ value: "paid", count: 1 }]]);
});

test("the search of a shop", async () => {
  const products = admin.view("products");
  const typed = await products.search({ text: "lether couch", highlight: true });
  deepEqual([typed.matched, typed.documents.map((hit) => hit.highlight)], ["all", [{ name: ["<em>Leather</em> <em>sofa</em>"] }]]);
  equal(typed.corrected, "leather couch");
  deepEqual(idsOf((await products.search({ text: "oakline", in: ["brand"], boost: "price" })).documents), ["3", "1"]);
  equal((await products.search({ text: "oakline", in: ["name"], boost: "_none" })).total, 0);
  const related = await products.search({
    filter: [{ siblings: { some: { id: 1, name: "Leather sofa" } } }, { siblings: { not: { some: { id: 3, name: "Leather sofa" } } } }],
    sort: ["id"],
  });
  deepEqual(idsOf(related.documents), ["1", "3"]);
  const parts = await products.search({ filter: { name: { contains: "N SOF", not: { contains: '%, "' } } } });
  deepEqual(idsOf(parts.documents), ["2"]);
  equal((await products.search({ text: "sofa table" })).matched, "some");
  deepEqual(idsOf(await collect(products.searchAll({ text: "cafe ta", prefix: true }))), ["3"]);
  const page = await products.search({
    filter: { brand: "Oakline" }, facets: ["brand"], stats: ["price"], ranges: { price: [1000], added: [new Date("2026-01-01")] },
    ignoreOwnFilter: ["brand"], sort: ["id"], size: 1, page: 2,
  });
  deepEqual([idsOf(page.documents), page.facets?.[0]?.values.map((v) => v.count)], [["3"], [2, 2]]);
  deepEqual([page.stats?.[0]?.min, page.stats?.[0]?.max], [900, 1e18]);
  deepEqual(page.ranges?.[0]?.ranges, [{ to: "1000", count: 1 }, { from: "1000", count: 1 }]);
  deepEqual(page.ranges?.[1]?.ranges.map((range) => range.count), [1, 1]);
  const hits = await collect(products.searchAll({ near: { path: "place", lat: 59.92, lon: 10.75 }, within: 5000, sort: ["_distance"], size: 1 }));
  deepEqual(hits.map((hit) => [hit.id, Math.round(hit.distance ?? NaN)]), [["2", 0], ["1", 1112]]);
});

test("groups", async () => {
  const products = admin.view("products");
  const best = await products.search({ groupBy: ["brand"], groupSort: "-sum(price)", groupSize: 1, size: 0 });
  deepEqual([best.groups?.map((g) => [g.key, g.count, g.stats?.[0]?.sum]), best.more_groups], [[[{ brand: "Oakline" }, 2, "1000000000000000900"]], true]);
  equal(typeof best.groups?.[0]?.stats?.[0]?.avg, "number");
  const years = await products.search({ groupBy: [{ path: "added", period: "year" }], size: 0 });
  deepEqual(years.groups?.map((g) => g.key.added), ["2025-01-01", "2026-01-01", null]);
  const days = await admin.view("orders").search({ filter: { id: "1" }, groupBy: [{ path: "placed_at", period: "day", zone: "Europe/Berlin" }] });
  equal(days.groups?.length, 1);
});

test("selected fields", async () => {
  const orders = admin.view("orders").select("id", "items.sku");
  const want = { id: "1", items: [{ sku: "LAMP" }, { sku: "BULB" }] };
  deepEqual([await orders.get(1), await orders.get("a/b")], [want, { id: "a/b", items: [] }]);
  deepEqual((await orders.lookup({ customer_id: 1 })).documents[0]?.document, want);
  const hits = await collect(orders.searchAll({ filter: { id: ["1", "3"] }, sort: ["id"], size: 1 }));
  deepEqual(hits.map((hit) => hit.document), [want, { id: "3", items: [] }]);
});

test("fields with awkward names, and extreme values", async () => {
  const found = await admin.view("views").search({ filter: { 'a "b" \\ */ é😀\u2028': "a", "`${x}`.a": "1", ["__proto__"]: 1 } });
  deepEqual(idsOf(found.documents), ["1"]);
  const [entry] = (await admin.view("kinds").lookup({ big: 9223372036854775807n })).documents;
  deepEqual([entry?.document.double, entry?.document.cash], [1e23, "92233720368547758.07"]);
});

test("windows share one connection, which outlasts a refused query and a change of the set", async () => {
  const streams: RequestInit[] = [];
  const recording: typeof fetch = (url, init = {}) => (String(url).includes("/v1/live") && streams.push(init), fetch(url, init));
  const api = new Lanternist<Views>({ ...options, token: await backend("/login?customer=6"), fetch: recording });
  const insert = "INSERT INTO orders (id, customer_id, serial) SELECT 'w' || n, 6, n FROM generate_series(1, 4) n";
  api.wrote(await write("xid", `INSERT INTO customers VALUES (6, '', ''); ${insert}`));
  const last = follow(api, { sort: ["-serial"], limit: 2 });
  const first = follow(api, { lookup: { customer_id: 6 }, sort: ["serial"], limit: 1 });
  try {
    const refusal = await follow(api, { sort: ["serial"], limit: 1001 }).ended;
    equal(refusal instanceof ProblemError && refusal.status, 422);
    await Promise.all([last.shows("w4:placed w3:placed"), first.shows("w1:placed")]);
    await write("xid", "DELETE FROM orders WHERE id = 'w4'");
    await last.shows("w3:placed w2:placed");

    api.wrote(await write("position", "UPDATE orders SET serial = 9 WHERE id = 'w1'"));
    const late = await new Promise<Entry<Orders>[]>((resolve, onError) => {
      const stop = api.view("orders").live({ sort: ["-serial"], limit: 2 }, (list) => (stop(), resolve(list)), { onError });
    });
    deepEqual(idsOf(late), ["w1", "w3"]);
    await Promise.all([last.shows("w1:placed w3:placed"), first.shows("w2:placed")]);
    deepEqual(streams.filter(({ signal }) => !signal?.aborted).map(({ method }) => method), ["POST"]);
  } finally {
    last.stop();
    first.stop();
  }
});

test("live queries follow changes until access ends", async () => {
  const api = await customer(3);
  api.wrote(await write("xid", "INSERT INTO orders (id, customer_id) VALUES ('a b/c', 3)"));
  const byId = follow(api, { id: "a b/c" });
  const byLookup = follow(api, { lookup: { customer_id: 3 } });
  const byFilter = follow(api, { filter: { status: ["paid"] } });
  const everything = follow(api, { filter: {} });
  const none = follow(api, { filter: { status: [] } });
  try {
    await Promise.all([byId.shows("a b/c:placed"), byLookup.shows("a b/c:placed"), byFilter.shows(""), everything.shows("a b/c:placed"), none.shows("")]);
    await write("xid", "UPDATE orders SET status = 'paid' WHERE id = 'a b/c'; INSERT INTO orders (id, customer_id) VALUES ('z', 3)");
    await Promise.all([byId.shows("a b/c:paid"), byLookup.shows("a b/c:paid z:placed"), byFilter.shows("a b/c:paid")]);
    await write("xid", "UPDATE orders SET customer_id = 2 WHERE id = 'a b/c'");
    await Promise.all([byId.shows(""), byLookup.shows("z:placed"), byFilter.shows("")]);
    await backend("/revoke?customer=3");
    await byLookup.shows("");
    const error = await byLookup.ended;
    equal(error instanceof ProblemError && [403, 404].includes(error.status), true);
  } finally {
    for (const query of [byId, byLookup, byFilter, everything, none]) query.stop();
  }
});
