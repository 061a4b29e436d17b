import { filterText, isPlain } from "./filter.js";
import { pathList } from "./search.js";
import { idText, lookupQuery, type Query, queryText, segment } from "./url.js";

/** The request of a live query, without its position token. */
export interface Target {
  path: string;
  query: Query;
  /** Equal queries have equal keys. */
  key: string;
  /** The daemon orders the result. */
  ordered: boolean;
}

interface AnyLiveQuery {
  id?: unknown;
  lookup?: unknown;
  filter?: unknown;
  sort?: readonly string[] | undefined;
  limit?: number | undefined;
}

/** Checks a live query, and returns its request. The view's name must be escaped. */
export function liveTarget(view: string, { sort, limit, ...selection }: AnyLiveQuery): Target {
  if (limit !== undefined && !(Number.isSafeInteger(limit) && limit > 0)) throw new RangeError(`limit is ${String(limit)}; want a whole number from 1`);
  const order = pathList("sort", sort);
  const ordered = order !== undefined;
  if (limit !== undefined && !ordered) throw new TypeError('live: limit needs sort, such as ["-created"]');
  const window = ordered ? { sort: order, limit } : {};
  const target = (rest: string, query: Query): Target => {
    const path = `/v1/live/${view}${rest}`;
    return { path, query, ordered, key: path + queryText(query) };
  };
  const kind = Object.keys(selection).join();
  if (kind === "filter") return target("", { filter: filterText(inKeyOrder(selection.filter)) || undefined, ...window });
  if (kind === "" && ordered) return target("", window);
  if (kind === "lookup") return target("", { ...lookupQuery(inKeyOrder(selection.lookup), ["filter", "after", "wait", ...Object.keys(window)]), ...window });
  if (kind !== "id") throw new TypeError("live: want exactly one of id, lookup and filter, or only sort and limit");
  if (ordered) throw new TypeError("live: id selects one document; leave sort and limit out");
  return target(`/${segment(idText(selection.id), "id")}`, {});
}

/** Sorts the members of all objects, so that their order does not make two queries differ. */
function inKeyOrder(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inKeyOrder);
  if (!isPlain(value)) return value;
  return Object.fromEntries(Object.keys(value).sort().map((name) => [name, inKeyOrder(value[name])]));
}
