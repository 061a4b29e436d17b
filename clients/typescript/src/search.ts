import type { SearchPage } from "./envelopes.js";
import { filterText, isPlain, quote } from "./filter.js";
import type { SearchQuery } from "./queries.js";
import { type Query, textOf } from "./url.js";

/** Returns the parameters of a search. */
export function searchParameters<S>(query: SearchQuery<S>): Query {
  const {
    q, text, prefix, in: searched, boost, meaning, vectors, filter, near, within, sort, facets, facetSize, stats, ranges, ignoreOwnFilter,
    size, page, cursor, singlePage, highlight, exactTotal, ...rest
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
    near: near === undefined ? undefined : nearText(near),
    within: typeof within === "number" ? `${within}m` : within,
    sort: pathList("sort", sort),
    facets: pathList("facets", facets),
    facet_size: facetSize,
    stats: pathList("stats", stats),
    ranges: ranges === undefined ? undefined : rangeTexts(ranges),
    ignore_own_filter: pathList("ignoreOwnFilter", ignoreOwnFilter),
    size,
    page,
    cursor,
    single_page: singlePage,
    highlight,
    exact_total: exactTotal,
  };
}

/** Makes the statistics of a page numbers. They are doubles, but parseJson returns a large one as a string. */
export function withNumericStats<D>(page: SearchPage<D>): SearchPage<D> {
  for (const stats of page.stats ?? []) {
    for (const name of ["min", "max", "sum", "avg"] as const) if (name in stats) stats[name] = Number(stats[name]);
  }
  return page;
}

/** Returns a list of paths as one parameter, or undefined if it is empty. */
export function pathList(name: string, paths: readonly string[] | undefined): string | undefined {
  if (paths !== undefined && !Array.isArray(paths)) throw new TypeError(`${name}: want a list of paths`);
  if (paths?.some((path: string) => path.includes(","))) throw new TypeError(`${name}: a path cannot contain a comma; pass a list of paths`);
  return paths?.join(",") || undefined;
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
