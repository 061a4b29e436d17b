import type { SearchResult } from "@lanternist/client/instantsearch";
import type { Hit } from "instantsearch.js";
import { Highlight, Hits, Pagination, SortBy, Stats, useInstantSearch } from "react-instantsearch";

const sorts = [
  { label: "Best match", value: "product_page" },
  { label: "Lowest price", value: "product_page:price,id" },
];

function Product({ hit }: { hit: Hit<{ name: string; price: number }> }) {
  return <><Highlight hit={hit} attribute="name" /> <b>{hit.price.toFixed(2)}</b></>;
}

/** Returns what a visitor must know about an answer. */
function notesOf({ lanternist, nbHits, hits }: SearchResult<unknown>): string[] {
  const { corrected, matched, notes = [] } = lanternist;
  return [
    ...(corrected ? [`Showing results for “${corrected}”.`] : []),
    ...(matched === "some" && nbHits > 0 ? ["No product has all words. These have some of them."] : []),
    ...(nbHits > 0 && hits.length === 0 ? ["This page is beyond the last one."] : []),
    ...notes,
  ];
}

/** InstantSearch keeps the last hits after a failure, and has made-up ones before the first answer. Both are hidden. */
export function Results() {
  const { results, status, error, refresh, indexUiState } = useInstantSearch({ catchError: true });
  const answer = "lanternist" in results ? (results as unknown as SearchResult<unknown>) : undefined;
  // The status is idle after any answer, also one to an earlier keystroke.
  const earlier = typeof indexUiState.query === "string" && indexUiState.query !== results.query;
  return (
    <main aria-busy={status === "stalled" || (earlier && !error) || undefined}>
      {error && (
        <p role="alert">
          The search has failed: {error.message} <button onClick={refresh}>Try again</button>
        </p>
      )}
      {!error && !answer && <p role="status">Loading…</p>}
      {/* The widgets stay mounted, or InstantSearch would forget the sort and the page. */}
      <div className="results" hidden={Boolean(error) || !answer}>
        <Stats role="status" />
        <SortBy items={sorts} />
        {answer && notesOf(answer).map((note) => <p key={note} className="note">{note}</p>)}
        <Hits hitComponent={Product} />
        <Pagination padding={1} />
      </div>
    </main>
  );
}
