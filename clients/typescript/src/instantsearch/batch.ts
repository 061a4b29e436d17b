// Answers the requests of one state of the page with as few searches as possible.

import type { Lanternist } from "../client.js";
import type { SearchPage } from "../envelopes.js";
import { chosenValue, type Clause, widgetTerms } from "./clauses.js";
import { highlightResult } from "./highlight.js";
import { type AnyQuery, matchesOf, type Search } from "./request.js";
import { isRefusal, withoutUnfitValues } from "./unfit.js";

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

/** How many facets and statistics one search has at most. */
const facetsMax = 16;

/** One search of the daemon. */
interface Plan {
  search: Search;
  /** The facets that are counted without their own clauses, for an auxiliary request. */
  widened: string[];
  answer?: Promise<Page>;
}

/** Returns the result of each request. */
export function searchAll(api: Lanternist, searches: readonly Search[]): Promise<SearchResult<unknown>[]> {
  const plans: Plan[] = [];
  const planned = searches.map((search) => {
    let plan = plans.find((earlier) => isWider(search, earlier.search));
    if (plan) plan.widened.push(...search.facets);
    else plans.push((plan = { search, widened: [] }));
    return { search, plan };
  });
  return Promise.all(
    planned.map(async ({ search, plan }) => {
      const answer = await (plan.answer ??= answerPlan(api, plan));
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

async function answerPlan(api: Lanternist, { search, widened }: Plan): Promise<Page> {
  try {
    return await runInParts(api, search, widened);
  } catch (error) {
    const fitting = isRefusal(error) && (await withoutUnfitValues(api, search));
    if (!fitting) throw error;
    return runInParts(api, fitting, widened);
  }
}

/** Runs one search for every facetsMax facets, and merges the answers. */
async function runInParts(api: Lanternist, search: Search, widened: string[]): Promise<Page> {
  if (search.facets.length <= facetsMax) return run(api, search, widened);
  const [first, rest] = await Promise.all([
    run(api, { ...search, facets: search.facets.slice(0, facetsMax) }, widened),
    runInParts(api, { ...search, facets: search.facets.slice(facetsMax), size: 0, auxiliary: true }, widened),
  ]);
  const approximate = first.approximate === true || rest.approximate === true;
  return { ...first, approximate, facets: [...(first.facets ?? []), ...(rest.facets ?? [])], stats: [...(first.stats ?? []), ...(rest.stats ?? [])] };
}

async function run(api: Lanternist, search: Search, widened: string[]): Promise<Page> {
  const size = (search.page + 1) * search.size > windowMax ? 0 : search.size; // a page beyond the last one is empty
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
    ...(size > 0 ? hits : {}),
    size,
    facets,
    facetSize: facets.length > 0 ? search.facetSize : undefined,
    stats,
    ignoreOwnFilter: widened.filter((field) => search.facets.some((name) => standsFor(name, field))),
    exactTotal: !search.auxiliary && (search.options.exactTotal ?? true),
    approximate: true,
  };
  const [path, ...paths] = search.retrieved;
  return (path === undefined ? view : view.select(path, ...paths)).search(query);
}

/** Reports whether a name in facets asks for a field. "attrs.*" asks for each key, and not for the list of keys. */
function standsFor(name: string, field: string): boolean {
  return name.endsWith(".*") ? field !== name && field.startsWith(name.slice(0, -1)) : field === name;
}

function orderOf(names: readonly string[], counted: readonly { field: string }[]): string[] {
  return [...new Set(names.flatMap((name) => counted.map(({ field }) => field).filter((field) => standsFor(name, field))))];
}

/** Returns the counts of a facet. A widget cannot choose the empty text, and hides a chosen value that has no count. */
function countsOf({ clauses }: Search, field: string, values: readonly { value: unknown; count: number }[]): Record<string, number> {
  const chosen = widgetTerms(clauses).filter((term) => term.field === field);
  const counts = new Map(values.map(({ value, count }) => [String(value), count]));
  for (const value of chosen.flatMap((term) => chosenValue(term) ?? [])) counts.set(value, counts.get(value) ?? 0);
  counts.delete("");
  return Object.fromEntries(counts);
}

function resultOf(search: Search, { documents, total, exact, approximate = false, facets = [], stats = [], took_ms, ...notices }: Page): SearchResult<unknown> {
  const asked = ({ field }: { field: string }) => search.facets.some((name) => standsFor(name, field));
  // InstantSearch reads the statistics only of a field that is among the facets.
  const counts = [...facets, ...stats.map(({ field }) => ({ field, values: [] }))].filter(asked);
  return {
    index: search.index,
    query: search.query,
    params: "",
    hits: documents.map((hit) => ({ ...hit.document, objectID: hit.id, _highlightResult: highlightResult(hit, search) })),
    nbHits: total,
    exhaustiveNbHits: exact,
    exhaustiveFacetsCount: !approximate,
    exhaustive: { nbHits: exact, facetsCount: !approximate },
    page: search.page,
    nbPages: search.size === 0 ? 0 : Math.min(Math.ceil(total / search.size), Math.floor(windowMax / search.size)),
    hitsPerPage: search.size,
    facets: Object.fromEntries(counts.map(({ field, values }) => [field, countsOf(search, field, values)])),
    facets_stats: Object.fromEntries(
      stats.filter(asked).flatMap(({ field, min, max, ...more }) => (min === undefined || max === undefined ? [] : [[field, { ...more, min, max }]])),
    ),
    ...(search.options.facets && { renderingContent: { facetOrdering: { facets: { order: orderOf(search.options.facets, counts) } } } }),
    processingTimeMS: Math.round(took_ms),
    lanternist: search.text === search.query ? notices : { ...notices, notes: [...(notices.notes ?? []), "Only the beginning of the text was searched for."] },
  };
}
