import { isObject } from "./json.js";

/** Query parameters. Those that are undefined are left out, and a list repeats its name. */
export type Query = Record<string, string | number | boolean | string[] | undefined>;

/** Returns the query with its "?", or "". */
export function queryText(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value === undefined ? [] : [value].flat()).map((one) => `${escape(name)}=${escape(String(one))}`));
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

/** Returns the parameters that make a read wait for a token. */
export function freshness(after: string | undefined, waitMs: number | undefined): Query {
  return { after, wait: after === undefined || waitMs === undefined ? undefined : `${Math.ceil(waitMs)}ms` };
}

function escape(text: string): string {
  return encodeURIComponent(text.replace(/\p{Surrogate}/gu, "\ufffd")); // half of a pair would throw
}

/** Returns a value as the API reads it. It refuses undefined, because a dropped condition would select too much. */
export function textOf(value: unknown, place: string): string {
  if (typeof value === "string") return value;
  if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean") return String(value);
  if (value instanceof Date && !Number.isNaN(value.getTime())) return value.toISOString();
  throw new TypeError(`${place}: want a string, a number, a boolean or a valid Date, not ${value === null ? "null" : typeof value}`);
}

/** Returns an id as text. */
export function idText(id: unknown): string {
  if (typeof id === "number" && !Number.isSafeInteger(id)) throw new RangeError(`id ${id} is not a safe integer; pass it as a string`);
  if (typeof id !== "string" && typeof id !== "number" && typeof id !== "bigint") throw new TypeError("id: want a string or an integer");
  return String(id);
}

/** Texts that cannot be a segment of a path. fetch resolves dots even if they are escaped. */
const noSegments = new Set(["", ".", "..", "/"]);

/** Returns a segment of a path. */
export function segment(text: string, what: string): string {
  if (noSegments.has(text)) throw new TypeError(`the ${what} "${text}" cannot be part of a URL`);
  return escape(text);
}

/** Returns the segment and the query that name a document in the path of its history. */
export function placeOf(id: string): [string, Query] {
  return noSegments.has(id) ? ["-", { document_id: id }] : [escape(id), {}];
}

/** The routes beside /v1/views/{view}/{id}. */
const routeNames = new Set(["asof", "generations", "rebuild", "retire", "rollback", "search", "sync", "verify"]);

/** The longest id that get puts into a URL. Escaping makes it up to nine times as long, and many proxies allow 8 KiB. */
const idInUrlMax = 512;

/** Reports whether GET can read an id. Some proxies decode and resolve slashes. */
export function fitsUrl(id: string): boolean {
  return !noSegments.has(id) && !routeNames.has(id) && !/[/\\]/.test(id) && id.length <= idInUrlMax;
}

/** Returns the parameters of a lookup. reserved has the other parameters of the route. */
export function lookupQuery(values: unknown, reserved: string[]): Query {
  const entries = isObject(values) ? Object.entries(values) : [];
  if (entries.length === 0) throw new TypeError("lookup: want a value for each of its fields, such as {customer_id: 7}");
  return Object.fromEntries(
    entries.map(([name, value]) => {
      if (reserved.includes(name)) throw new TypeError(`lookup ${name}: the API has a parameter of this name; rename the field`);
      return [name, textOf(value, `lookup ${name}`)];
    }),
  );
}
