// The entry point @lanternist/client/instantsearch: a search client for the widgets of InstantSearch.

import type { Lanternist } from "../client.js";
import { isPlain } from "../filter.js";
import { page } from "../page.js";
import type { ViewTypes } from "../queries.js";
import { type SearchResult, searchAll } from "./batch.js";
import { Latest } from "./latest.js";
import { readRequest, type Search, type SearchRequest, type ViewOptions } from "./request.js";
import { searchValues, type ValuesResult } from "./values.js";

export type { SearchHit, SearchResult } from "./batch.js";
export type { SearchRequest, ViewOptions } from "./request.js";

/** The value of InstantSearch's `searchClient`. */
export interface SearchClient {
  search: <T>(requests: readonly SearchRequest[]) => Promise<{ results: SearchResult<T>[] }>;
}

/**
 * Returns a client for one InstantSearch. It searches with the credential and the position tokens of `api`.
 * An index name is a view, or a view with a sort, such as "products:-price,id".
 */
export function searchClient<V extends Record<keyof V, ViewTypes>>(
  api: Lanternist<V>,
  views: { readonly [N in keyof V]?: ViewOptions<V[N]["search"]> } = {},
): SearchClient {
  const options = checkOptions(views);
  const untyped = api as unknown as Lanternist;
  const pages = new Latest<SearchResult<unknown>[]>();
  const lists = new Latest<ValuesResult>();

  async function answer(searches: Search[]): Promise<(SearchResult<unknown> | ValuesResult)[]> {
    // On a server, the searches may be those of different visitors, so none supersedes another.
    const slot = (name: string) => (page() ? name : Symbol());
    const [first] = searches;
    if (first?.valuesOf && searches.length === 1) {
      const { valuesOf } = first;
      const outcome = await lists.run(slot(`${first.view}:${valuesOf.field}`), JSON.stringify(first), (signal) =>
        searchValues(untyped, first, valuesOf, signal),
      );
      // InstantSearch counts these searches until they end, and shows each answer.
      return [structuredClone(await lists.newest(outcome))];
    }
    if (searches.some((search) => search.valuesOf)) throw new TypeError("instantsearch: send a search for facet values in a call of its own");
    // Infinite hits need every page that they have asked for, so another page supersedes nothing.
    const subject = JSON.stringify(searches.map((search) => ({ ...search, page: 0 })));
    const views = [...new Set(searches.map((search) => search.view))].join();
    const outcome = await pages.run(slot(views), subject, (signal) => searchAll(untyped, searches, signal));
    // InstantSearch would show a rejection as an error. It stops waiting for a search when a later one ends.
    return "value" in outcome ? outcome.value : new Promise(() => undefined);
  }

  return {
    async search<T>(requests: readonly SearchRequest[]) {
      return { results: (await answer(requests.map((request) => readRequest(request, options)))) as SearchResult<T>[] };
    },
  };
}

const optionNames = ["ranges", "facets", "meaning", "boost", "pin", "onlyMatching", "exactTotal"];

function checkOptions(views: object): Map<string, ViewOptions> {
  const entries = Object.entries(views as Record<string, unknown>);
  for (const [view, options] of entries) {
    if (!isPlain(options)) throw new TypeError(`instantsearch: "${view}": want options by view, such as {products: {ranges: ["price"]}}`);
    const unknown = Object.keys(options).find((name) => !optionNames.includes(name));
    if (unknown !== undefined) throw new TypeError(`instantsearch: ${view}: unknown option "${unknown}"; want one of ${optionNames.join(", ")}`);
    for (const name of ["ranges", "facets"]) {
      if (options[name] !== undefined && !Array.isArray(options[name])) throw new TypeError(`instantsearch: ${view}: ${name}: want a list of paths`);
    }
    if (options.pin !== undefined && typeof options.pin !== "function") throw new TypeError(`instantsearch: ${view}: pin: want a function that returns ids`);
  }
  return new Map(entries as [string, ViewOptions][]);
}
