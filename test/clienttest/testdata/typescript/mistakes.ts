// Checks what the generated types accept and refuse. It is only compiled.
import { Lanternist } from "@lanternist/client";
import { useLive } from "@lanternist/client/react";
import type { Int64, Kinds, Mixed, Views as AllViews } from "./all.js";
import type { Views } from "./customer.js";

declare const api: Lanternist<Views>;
const orders = api.view("orders");
const order = (await orders.get(1))!;

// @ts-expect-error the view has no such rule
api.view("customers");
// @ts-expect-error hidden
order.margin;
// @ts-expect-error hidden in a join
order.customer?.email;
// @ts-expect-error hidden in a list
order.items[0]?.cost;
// @ts-expect-error a join may be null
order.customer.name;
// @ts-expect-error a bigint may be a string
order.serial + 1;
// @ts-expect-error a lookup by a hidden field
orders.lookup({ margin: 1 });
// @ts-expect-error a part of a lookup
orders.lookup({ status: "paid" });
// @ts-expect-error a value of another kind
orders.lookup({ customer_id: true });
// @ts-expect-error a filter by a hidden field
orders.search({ filter: { margin: { gt: 1 } } });
// @ts-expect-error a field that is not indexed
orders.search({ filter: { extra: "x" } });
// @ts-expect-error a number has no prefix
orders.search({ filter: { total: { prefix: "1" } } });
// @ts-expect-error a boolean has no order
orders.search({ filter: { gift: { gt: false } } });
// @ts-expect-error a wrong operator
orders.search({ filter: { status: { like: "p" } } });
// @ts-expect-error a hidden field in a group
orders.search({ filter: { or: [{ gift: true }, { margin: 1 }] } });
// @ts-expect-error a hidden field of an element
orders.search({ filter: { items: { some: { cost: 1 } } } });
// @ts-expect-error a number has no elements
orders.search({ filter: { total: { some: { sku: "A" } } } });
// @ts-expect-error a boost by a text
orders.search({ boost: "note" });
// @ts-expect-error words in a hidden field
orders.search({ in: ["customer.email"] });
// @ts-expect-error a wrong name
orders.search({ sort: ["-totl"] });
// @ts-expect-error a facet of a hidden field
orders.search({ facets: ["items.cost"] });
// @ts-expect-error statistics of a text
orders.search({ stats: ["note"] });
// @ts-expect-error groups by a hidden field
orders.search({ groupBy: ["margin"] });
// @ts-expect-error a number has no months
orders.search({ groupBy: [{ path: "total", period: "month" }] });
// @ts-expect-error the sum of a text
orders.search({ groupBy: ["status"], groupSort: "-sum(note)" });
// @ts-expect-error a number has no parts
orders.search({ filter: { total: { contains: "1" } } });
orders.search({ filter: { note: { contains: "amp" } } });
// @ts-expect-error a hidden path
orders.select("id", "items.cost");
// @ts-expect-error a path into a list of texts
orders.select("tags.a");
const selected = (await orders.select("id", "items.sku", "extra.list").get(1))!;
export const selectedParts: [string, string | undefined, unknown] = [selected.id, selected.items[0]?.sku, selected.extra];
// @ts-expect-error not selected
selected.status;
// @ts-expect-error not selected in a list
selected.items[0]?.price;
// @ts-expect-error ranges of a boolean
orders.search({ ranges: { gift: [true] } });
// @ts-expect-error ranges of a hidden field
orders.search({ ranges: { margin: [1] } });
// @ts-expect-error a number is no place
orders.search({ near: { path: "total", lat: 0, lon: 0 } });
// @ts-expect-error two kinds of live query at once
orders.live({ id: 1, filter: {} }, () => {});
// @ts-expect-error hidden in a live sort
orders.live({ sort: ["-margin"], limit: 5 }, () => {});
// @ts-expect-error a limit without a sort
orders.live({ filter: {}, limit: 5 }, () => {});
// @ts-expect-error one document has no order
orders.live({ id: 1, sort: ["total"] }, () => {});
useLive(orders, { filter: { status: "paid" }, sort: ["-total"], limit: 5 }).entries[0]?.document.total;
// @ts-expect-error hidden in the query of a component
useLive(orders, { sort: ["margin"] });
// @ts-expect-error hidden in the result of a component
useLive(orders, { id: 1 }).entries[0]?.document.margin;
// @ts-expect-error hidden in a live result
orders.live({ id: 1 }, (list) => list[0]?.document.margin);

declare const all: Lanternist<AllViews>;
// @ts-expect-error the view cannot be searched
all.view("customers").search({});
// @ts-expect-error the view has no lookups
all.view("customers").lookup({ id: 1 });
// @ts-expect-error fields of two lookups
all.view("orders").lookup({ customer_id: 1, margin: 1 });

// The types are not wider than they must be.
declare const kinds: Kinds;
declare const mixed: Mixed;
export const narrow: [number, string, number, number | null, number | "NaN" | null, string[], string[], Int64] = [
  kinds.id, kinds.name, kinds.count, kinds.number, kinds.price, kinds.path, kinds.names, order.serial,
];
export const key: string = (await all.view("groups").get("1:b"))!.name;
export const shared: string | undefined = mixed.up?.name;

// Values of documents are valid in queries, and a client without types takes any name.
orders.search({ filter: { total: { gte: order.total }, serial: order.serial, placed_at: { lt: new Date() } } });
const untyped = new Lanternist({ url: "http://127.0.0.1:8080" }).view("any");
untyped.search({ filter: { a: [1, "b"], c: { not: { prefix: "d" } } }, sort: ["-e"], facets: ["f"] });
untyped.search({ stats: ["a"], ranges: { b: [1, "2"] }, near: { path: "c", lat: 0, lon: 0 }, ignoreOwnFilter: ["a"] });
untyped.search({ filter: { or: [{ a: 1 }, [{ b: { not: { some: { c: { gt: 1 } } } } }]] }, in: ["a"], boost: "b" });
untyped.lookup({ a: 1, b: "c" });
untyped.history(1);
