import type { GroupStats, SearchPage } from "./envelopes.js";
import { filterText, isPlain, quote } from "./filter.js";
import type { SearchQuery } from "./queries.js";
import { type Query, textOf } from "./url.js";

/** Returns the parameters of a search. */
export function searchParameters<S>(query: SearchQuery<S>): Query {
  const {
    q, text, prefix, in: searched, boost, meaning, vectors, filter, zone, near, within, sort, facets, facetSize, stats, ranges, ignoreOwnFilter,
    pin, onlyMatching, facetsByValue, distinct, groupBy, groupSort, groupSize, size, page, cursor, singlePage, highlight, exactTotal, approximate, ...rest
  } = query;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw new TypeError(`search: unknown member "${unknown}"`);
  return {
    q: q || undefined,
    text: text || undefined,
    prefix,
    in: pathList("in", searched),
    boost,
    meaning,
    vectors,
    filter: filter === undefined ? undefined : filterText(filter) || undefined,
    zone,
    near: near === undefined ? undefined : nearText(near),
    within: typeof within === "number" ? `${within}m` : within,
    sort: pathList("sort", sort),
    facets: pathList("facets", facets),
    pin: pin === undefined ? undefined : idTexts(pin),
    only_matching: onlyMatching,
    facets_by_value: pathList("facetsByValue", facetsByValue),
    distinct: pathList("distinct", distinct),
    facet_size: facetSize,
    stats: pathList("stats", stats),
    ranges: ranges === undefined ? undefined : rangeTexts(ranges),
    ignore_own_filter: pathList("ignoreOwnFilter", ignoreOwnFilter),
    group_by: groupBy === undefined ? undefined : keysText(groupBy),
    group_sort: groupSort?.replace(/\((.*)\)$/s, (_, path: string) => `(${quote(path)})`),
    group_size: groupSize,
    size,
    page,
    cursor,
    single_page: singlePage,
    highlight,
    exact_total: exactTotal,
    approximate,
  };
}

/** Makes the statistics of a page numbers. parseJson returns a long one as a string. Only min, max and sum of groups keep that form. */
export function withNumericStats<D>(page: SearchPage<D>): SearchPage<D> {
  const convert = (list: GroupStats[] | undefined, names: readonly ("min" | "max" | "sum" | "avg")[]) => {
    for (const stats of list ?? []) for (const name of names) if (name in stats) stats[name] = Number(stats[name]);
  };
  convert(page.stats, ["min", "max", "sum", "avg"]);
  for (const group of page.groups ?? []) convert(group.stats, ["avg"]);
  return page;
}

/** Returns a list of paths as one parameter, or undefined if it is empty. */
export function pathList(name: string, paths: readonly string[] | undefined): string | undefined {
  if (paths !== undefined && !Array.isArray(paths)) throw new TypeError(`${name}: want a list of paths`);
  if (paths?.some((path: string) => path.includes(","))) throw new TypeError(`${name}: a path cannot contain a comma; pass a list of paths`);
  return paths?.join(",") || undefined;
}

/** Returns the parameter group_by. It quotes every path and zone, so no text can add a key. */
function keysText(keys: unknown): string | undefined {
  if (!Array.isArray(keys)) throw new TypeError("groupBy: want a list of keys");
  const keyText = (key: unknown) => {
    if (typeof key === "string") return quote(key);
    const { path, period, zone } = isPlain(key) ? key : {};
    if (typeof path !== "string" || typeof period !== "string" || !/^[a-z0-9]+$/.test(period)) {
      throw new TypeError('groupBy: want a path, or a period such as {path: "placed_at", period: "month"}');
    }
    return `${period}(${quote(path)}${zone === undefined ? "" : `,${quote(textOf(zone, "groupBy"))}`})`;
  };
  return Array.from(keys, keyText).join(",") || undefined;
}

function idTexts(ids: unknown): string[] {
  if (!Array.isArray(ids)) throw new TypeError("pin: want a list of ids");
  return Array.from(ids, (id) => textOf(id, "pin"));
}

function nearText(near: unknown): string {
  const { path, lat, lon } = isPlain(near) ? near : {};
  if (typeof path !== "string" || !Number.isFinite(lat) || !Number.isFinite(lon)) {
    throw new TypeError('near: want a path and two finite numbers, such as {path: "place", lat: 59.91, lon: 10.75}');
  }
  return `${path}:${String(lat)},${String(lon)}`;
}

/** Returns one value of the parameter ranges for each path. */
function rangeTexts(ranges: unknown): string[] {
  if (!isPlain(ranges)) throw new TypeError("ranges: want an object such as {price: [0, 50, 200]}");
  return Object.entries(ranges).map(([path, bounds]) => {
    if (!Array.isArray(bounds) || bounds.length === 0) throw new TypeError(`ranges ${path}: want a list of at least one bound`);
    const texts = Array.from(bounds, (bound) => textOf(bound, `ranges ${path}`));
    if (texts.some((text) => text.includes(","))) throw new TypeError(`ranges ${path}: a bound cannot contain a comma`);
    return `${quote(path)}:${texts.join(",")}`;
  });
}
