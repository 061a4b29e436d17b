// Answers the requests of one state of the page with as few searches as possible.

import type { Lanternist } from "../client.js";
import type { SearchPage } from "../envelopes.js";
import type { Clause } from "./clauses.js";
import { highlightResult } from "./highlight.js";
import { type AnyQuery, matchesOf, type Search } from "./request.js";

/** A document as InstantSearch gets it. It also has `_highlightResult`. */
export type SearchHit<T> = T & { objectID: string };

/** The answer to one request. */
export interface SearchResult<T> {
  index: string;
  query: string;
  params: string;
  hits: SearchHit<T>[];
  nbHits: number;
  exhaustiveNbHits: boolean;
  exhaustiveFacetsCount: boolean;
  exhaustive: { nbHits: boolean; facetsCount: boolean };
  page: number;
  nbPages: number;
  hitsPerPage: number;
  facets: Record<string, Record<string, number>>;
  facets_stats: Record<string, { min: number; max: number; avg?: number; sum?: number }>;
  /** With the option facets: the order in which DynamicWidgets shows them. */
  renderingContent?: { facetOrdering: { facets: { order: string[] } } };
  processingTimeMS: number;
  /** The members of the daemon's answer that InstantSearch has no name for. */
  lanternist: Pick<SearchPage<T>, "matched" | "corrected" | "pending" | "dead_letters" | "notes">;
}

type Page = SearchPage<Record<string, unknown>>;

/** How many documents page numbers reach. */
const windowMax = 10_000;

/** One search of the daemon. */
interface Plan {
  search: Search;
  /** The facets that are counted without their own clauses, for an auxiliary request. */
  widened: string[];
  answer?: Promise<Page>;
}

/** Returns the result of each request. */
export function searchAll(api: Lanternist, searches: readonly Search[], signal: AbortSignal): Promise<SearchResult<unknown>[]> {
  const plans: Plan[] = [];
  const planned = searches.map((search) => {
    let plan = plans.find((earlier) => isWider(search, earlier.search));
    if (plan) plan.widened.push(...search.facets);
    else plans.push((plan = { search, widened: [] }));
    return { search, plan };
  });
  return Promise.all(
    planned.map(async ({ search, plan }) => {
      const answer = await (plan.answer ??= run(api, plan, signal));
      return resultOf(search, search === plan.search ? answer : { ...answer, documents: [], exact: false, took_ms: 0 });
    }),
  );
}

/** Reports whether a request only counts one facet of another, without the choices in that facet. */
function isWider(request: Search, other: Search): boolean {
  const [field] = request.facets;
  if (!request.auxiliary || field === undefined || request.facets.length > 1 || !other.facets.includes(field)) return false;
  const own = ownClauses(other, field);
  const key = ({ index, text, searched, facetSize }: Search, clauses: Clause[]) =>
    JSON.stringify([index, text, searched, facetSize, clauses.map(({ terms }) => JSON.stringify(terms)).sort()]);
  const remaining = other.clauses.filter((clause) => !own.includes(clause));
  return own.length > 0 && own.every((clause) => clause.choice) && key(request, request.clauses) === key(other, remaining);
}

/** Returns the clauses that ignore_own_filter leaves out. */
function ownClauses({ clauses }: Search, field: string): Clause[] {
  return clauses.filter(({ terms }) => terms.every((term) => term.field === field));
}

async function run(api: Lanternist, { search, widened }: Plan, signal: AbortSignal): Promise<Page> {
  const view = api.view(search.view);
  const stats = search.facets.filter((field) => search.options.ranges?.includes(field));
  const facets = search.facets.filter((field) => !stats.includes(field));
  const hits: AnyQuery = {
    sort: search.sort,
    page: search.page + 1,
    highlight: search.text.trim() !== "" && search.highlighted.length > 0,
    pin: search.options.pin?.(search.text),
    onlyMatching: search.options.onlyMatching,
  };
  const query: AnyQuery = {
    ...matchesOf(search),
    ...(search.size > 0 ? hits : {}),
    size: search.size,
    facets,
    facetSize: facets.length > 0 ? search.facetSize : undefined,
    stats,
    ignoreOwnFilter: widened,
    exactTotal: !search.auxiliary && (search.options.exactTotal ?? true),
    approximate: true,
  };
  const [path, ...paths] = search.retrieved;
  return (path === undefined ? view : view.select(path, ...paths)).search(query, { signal });
}

/** Reports whether a name in facets asks for a field. "attrs.*" asks for each key, and not for the list of keys. */
function standsFor(name: string, field: string): boolean {
  return name.endsWith(".*") ? field !== name && field.startsWith(name.slice(0, -1)) : field === name;
}

function orderOf(names: readonly string[], counted: readonly { field: string }[]): string[] {
  return [...new Set(names.flatMap((name) => counted.map(({ field }) => field).filter((field) => standsFor(name, field))))];
}

function resultOf(search: Search, { documents, total, exact, approximate = false, facets = [], stats = [], took_ms, ...notices }: Page): SearchResult<unknown> {
  const asked = ({ field }: { field: string }) => search.facets.some((name) => standsFor(name, field));
  // InstantSearch reads the statistics only of a field that is among the facets.
  const counts = [...facets, ...stats.map(({ field }) => ({ field, values: [] }))].filter(asked);
  return {
    index: search.index,
    query: search.text,
    params: "",
    hits: documents.map((hit) => ({ ...hit.document, objectID: hit.id, _highlightResult: highlightResult(hit, search) })),
    nbHits: total,
    exhaustiveNbHits: exact,
    exhaustiveFacetsCount: !approximate,
    exhaustive: { nbHits: exact, facetsCount: !approximate },
    page: search.page,
    nbPages: search.size === 0 ? 0 : Math.min(Math.ceil(total / search.size), Math.floor(windowMax / search.size)),
    hitsPerPage: search.size,
    facets: Object.fromEntries(counts.map(({ field, values }) => [field, Object.fromEntries(values.map(({ value, count }) => [String(value), count]))])),
    facets_stats: Object.fromEntries(
      stats.filter(asked).flatMap(({ field, min, max, ...more }) => (min === undefined || max === undefined ? [] : [[field, { ...more, min, max }]])),
    ),
    ...(search.options.facets && { renderingContent: { facetOrdering: { facets: { order: orderOf(search.options.facets, counts) } } } }),
    processingTimeMS: Math.round(took_ms),
    lanternist: notices,
  };
}
