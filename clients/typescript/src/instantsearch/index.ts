// The entry point @lanternist/client/instantsearch: a search client for the widgets of InstantSearch.

import type { Lanternist } from "../client.js";
import { isPlain } from "../filter.js";
import { page } from "../page.js";
import type { ViewTypes } from "../queries.js";
import { type SearchResult, searchAll } from "./batch.js";
import { Latest } from "./latest.js";
import { readRequest, refuseOthers, type Search, type SearchRequest, type ViewOptions } from "./request.js";
import { searchValues, type ValuesResult } from "./values.js";

export type { SearchHit, SearchResult } from "./batch.js";
export type { SearchRequest, ViewOptions } from "./request.js";

/** The value of InstantSearch's `searchClient`. */
export interface SearchClient {
  search: <T>(requests: readonly SearchRequest[]) => Promise<{ results: SearchResult<T>[] }>;
}

/**
 * Returns a client for InstantSearch. It searches with the credential and the position tokens of `api`.
 * An index name is a view, or a view with a sort, such as "products:-price,id".
 */
export function searchClient<V extends Record<keyof V, ViewTypes>>(
  api: Lanternist<V>,
  views: { readonly [N in keyof V]?: ViewOptions<V[N]["search"]> } = {},
): SearchClient {
  const options = checkOptions(views);
  const untyped = api as unknown as Lanternist;
  const lists = new Latest<ValuesResult>();

  async function answer(searches: Search[]): Promise<(SearchResult<unknown> | ValuesResult)[]> {
    const [first] = searches;
    if (first?.valuesOf && searches.length === 1) {
      const { valuesOf } = first;
      // InstantSearch shows each of these answers, also a late one. On a server, they may be for different visitors.
      const slot = page() ? `${first.view}:${valuesOf.field}` : Symbol();
      return [structuredClone(await lists.run(slot, (signal) => searchValues(untyped, first, valuesOf, signal)))];
    }
    if (searches.some((search) => search.valuesOf)) throw new TypeError("instantsearch: send a search for facet values in a call of its own");
    return searchAll(untyped, searches);
  }

  return {
    async search<T>(requests: readonly SearchRequest[], requestOptions: object = {}) {
      const list: unknown = requests;
      if (!Array.isArray(list)) throw new TypeError("instantsearch: search: want a list of requests");
      refuseOthers({ ...requestOptions });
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
