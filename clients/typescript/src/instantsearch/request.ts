import { isPlain } from "../filter.js";
import type { ExactPath, Id, PathOf, SearchQuery } from "../queries.js";
import { type Clause, facetClauses, filterOf, numericClauses, textClauses } from "./clauses.js";

type AnyPaths = Record<string, "any">;

/** A search of a view without generated types. */
export type AnyQuery = SearchQuery<AnyPaths>;

/** The settings for one view. S has the kind of each path. */
export interface ViewOptions<S = AnyPaths> {
  /** The numbers that range widgets show. They get their least and greatest value, instead of a list of values. */
  ranges?: readonly PathOf<S, "number">[] | undefined;
  /** The share of the vector score, from 0 to 1. Default: 0. */
  meaning?: number | undefined;
  /** A number that raises the score, such as the sales. Default: that of the view. */
  boost?: SearchQuery<S>["boost"];
  /** The facets that "*" stands for, in the order in which DynamicWidgets shows them. "attrs.*" has the most frequent keys of an object. */
  facets?: readonly ExactPath<S>[] | undefined;
  /** Returns the ids of the documents that come first for a text, if they pass the filters. */
  pin?: ((text: string) => readonly Id[]) | undefined;
  /** Names a nested list. Each hit then has only those elements of the list that the filters select. */
  onlyMatching?: string | undefined;
  /** Count beyond 10,000 matches. Default: true. */
  exactTotal?: boolean | undefined;
}

/** One request of InstantSearch. Its parameters are in `params`, or beside it. */
export interface SearchRequest {
  indexName: string;
  params?: object | undefined;
  /** "facet" searches the values of `facet`. */
  type?: string | undefined;
  facet?: string | undefined;
}

/** The texts around a highlighted match. */
export interface Tags {
  pre: string;
  post: string;
}

/** A search for the values of a field that contain a text. */
export interface ValuesOf {
  field: string;
  text: string;
  size: number;
}

/** A request after its check. */
export interface Search {
  index: string;
  view: string;
  options: ViewOptions;
  sort: string[] | undefined;
  /** The text as the request has it. */
  query: string;
  /** Its beginning, as far as the daemon accepts it. */
  text: string;
  searched: string[];
  clauses: Clause[];
  facets: string[];
  facetSize: number;
  /** From 0. */
  page: number;
  size: number;
  tags: Tags;
  /** The paths that a hit has. With none, it has the whole document. */
  retrieved: string[];
  /** The paths that get a _highlightResult. "*" stands for all. */
  highlighted: string[];
  /** InstantSearch has added the request to count the alternatives of a choice, and reads only its facets. */
  auxiliary: boolean;
  valuesOf: ValuesOf | undefined;
}

/** The most values of a facet that the daemon returns. */
export const facetSizeMax = 1000;

/** The most hits of a page. */
const sizeMax = 1000;

/** Checks a request. It throws a TypeError for a parameter that it cannot serve. */
export function readRequest(request: SearchRequest, views: ReadonlyMap<string, ViewOptions>): Search {
  const { indexName, params = {}, type = "default", ...beside } = request;
  if (!isPlain(params)) throw new TypeError("instantsearch: params: want an object");
  if (type !== "default" && type !== "facet") throw new TypeError(`instantsearch: the type is "${type}"; want default or facet`);
  const [, view, sort] = /^([^:]+)(?::(.+))?$/s.exec(text("indexName", indexName)) ?? [];
  if (view === undefined) throw new TypeError(`instantsearch: the index is "${indexName}"; want a view, or a view with a sort, such as products:-price,id`);
  const {
    query = "", restrictSearchableAttributes = [], filters = "", facetFilters = [], numericFilters = [], facets = [], maxValuesPerFacet = 10,
    page, hitsPerPage, highlightPreTag = "<em>", highlightPostTag = "</em>", attributesToHighlight = ["*"],
    attributesToRetrieve = ["*"], facet, facetQuery, maxFacetHits, ...rest
  }: Record<string, unknown> = { ...beside, ...params };
  refuseOthers(type === "facet" ? rest : { ...rest, facet, facetQuery, maxFacetHits });
  const typed = typeof query === "string" || typeof query === "number" ? String(query) : ""; // a URL can make it an object
  const search: Search = {
    index: indexName,
    view,
    options: views.get(view) ?? {},
    sort: sort?.split(","),
    query: typed,
    text: beginningOf(typed),
    searched: texts("restrictSearchableAttributes", restrictSearchableAttributes),
    clauses: [...textClauses(text("filters", filters)), ...facetClauses(facetFilters), ...numericClauses(numericFilters)],
    facets: [...new Set(texts("facets", typeof facets === "string" ? [facets] : facets))],
    facetSize: count("maxValuesPerFacet", maxValuesPerFacet, 1, facetSizeMax),
    page: corrected(page, 0, Number.MAX_SAFE_INTEGER),
    size: corrected(hitsPerPage, 20, sizeMax),
    tags: { pre: text("highlightPreTag", highlightPreTag), post: text("highlightPostTag", highlightPostTag) },
    retrieved: retrievedPaths(texts("attributesToRetrieve", attributesToRetrieve)),
    highlighted: texts("attributesToHighlight", attributesToHighlight),
    auxiliary: hitsPerPage === 0 && rest.analytics === false,
    valuesOf:
      type === "facet"
        ? { field: text("facet", facet), text: text("facetQuery", facetQuery ?? ""), size: count("maxFacetHits", maxFacetHits ?? 10, 1, facetSizeMax) }
        : undefined,
  };
  if (search.clauses.some(({ terms }) => terms.some(({ field }) => field === "objectID"))) {
    throw new TypeError("instantsearch: a filter cannot use objectID; name a field of the view, such as id");
  }
  const all = search.options.facets;
  if (!search.facets.includes("*")) return search;
  if (all === undefined) throw new TypeError('instantsearch: facets: "*" needs the option facets of the view; list the attributes there');
  return { ...search, facets: [...new Set([...all, ...search.facets.filter((field) => field !== "*")])] };
}

/** Returns the parameters that select the documents of a search. */
export function matchesOf({ text, searched, clauses, options }: Search): AnyQuery {
  const words = text.trim() === "" ? {} : { text, prefix: true, in: searched, meaning: options.meaning, boost: options.boost };
  return { ...words, filter: filterOf(clauses) };
}

/** The limits of the daemon's parameter text. */
const [wordsMax, bytesMax] = [128, 2048];

/** Matches each word that the daemon may find in a text, or a smaller part. */
const wordPart = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{S}\p{No}]\p{M}*|\p{Nd}+|\p{L}(?:(?![\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}])[\p{L}\p{M}])*/gu;

function beginningOf(query: string): string {
  const short = query.slice(0, new TextEncoder().encodeInto(query, new Uint8Array(bytesMax)).read);
  return short.slice(0, Array.from(short.matchAll(wordPart))[wordsMax]?.index);
}

function retrievedPaths(attributes: string[]): string[] {
  const paths = attributes.filter((name) => name !== "objectID"); // every hit has it
  if (paths.length === 0) throw new TypeError("instantsearch: attributesToRetrieve: want at least one path of the view");
  if (paths.some((path) => path.startsWith("-"))) throw new TypeError("instantsearch: attributesToRetrieve cannot exclude a path; list those that you need");
  return paths.includes("*") ? [] : paths;
}

/** The parameters of features that the daemon lacks, with the value that turns each off. */
const turnedOff = new Map<string, unknown>([["analytics", false], ["clickAnalytics", false], ["tagFilters", ""]]);

/** Throws a TypeError that names the parameters that have a value. */
export function refuseOthers(parameters: Record<string, unknown>): void {
  const isOff = (name: string, value: unknown) => (Array.isArray(value) ? value.join() : value) === turnedOff.get(name);
  const names = Object.entries(parameters).flatMap(([name, value]) => (value === undefined || isOff(name, value) ? [] : [name]));
  if (names.length > 0) throw new TypeError(`instantsearch: Lanternist does not support ${names.join(", ")}; remove the widget or the setting that sends it`);
}

function text(name: string, value: unknown): string {
  if (typeof value !== "string") throw new TypeError(`instantsearch: ${name}: want a string`);
  return value;
}

function texts(name: string, value: unknown): string[] {
  if (!Array.isArray(value) || !value.every((one) => typeof one === "string")) throw new TypeError(`instantsearch: ${name}: want a list of strings`);
  return value;
}

/** Returns a count that a visitor can change in the URL, so that a wrong one is no error. */
function corrected(value: unknown, otherwise: number, most: number): number {
  const number = typeof value === "string" ? Number(value) : value;
  return typeof number === "number" && Number.isInteger(number) && number >= 0 ? Math.min(number, most) : otherwise;
}

function count(name: string, value: unknown, least: number, most: number): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= least && value <= most) return value;
  throw new RangeError(`instantsearch: ${name} is ${JSON.stringify(value)}; want a whole number from ${least} to ${most}`);
}
