// Every widget that the adapter serves. The query of the URL has the view and the user's JWT.
import { Lanternist } from "@lanternist/client";
import { searchClient } from "@lanternist/client/instantsearch";
import type { Hit } from "instantsearch.js";
import { useState } from "react";
import { createRoot } from "react-dom/client";
import * as ui from "react-instantsearch";

const { view, token } = Object.fromEntries(new URLSearchParams(location.search));
const api = new Lanternist({ url: location.origin, token });
const client = searchClient(api, { [view]: { ranges: ["price"] } });
Object.assign(window, { api, client });

const Name = ({ hit }: { hit: Hit<{ name: string }> }) => <ui.Highlight hit={hit} attribute="name" />;

/** Shows the state of the search. Its button sends a parameter that the adapter refuses. */
function Status() {
  const [sent, send] = useState(false);
  const { error, results, status } = ui.useInstantSearch({ catchError: true });
  return (
    <>
      <button id="unsupported" onClick={() => send(true)}>Near me</button>
      {sent && <ui.Configure aroundLatLngViaIP />}
      <output>{status}: {results.query}</output>
      <p role="alert">{error?.message}</p>
    </>
  );
}

createRoot(document.getElementById("page")!).render(
  <ui.InstantSearch searchClient={client} indexName={`${view}:id`} future={{ preserveSharedStateOnUnmount: true, persistHierarchicalRootCount: true }}>
    <ui.Configure hitsPerPage={5} attributesToRetrieve={["name"]} filters="NOT price:13 TO 14" />
    <ui.SearchBox id="text" />
    <ui.Stats translations={{ rootElementText: ({ nbHits }) => String(nbHits) }} />
    <ui.SortBy items={[{ label: "Oldest", value: `${view}:id` }, { label: "Dearest", value: `${view}:-price,id` }]} />
    <ui.RefinementList id="brands" attribute="brand" searchable />
    <ui.RefinementList id="tags" attribute="tags" operator="and" searchable />
    <ui.Menu attribute="color" />
    <ui.HierarchicalMenu attributes={["level0", "level1", "level2"]} />
    <ui.ToggleRefinement attribute="in_stock" />
    <ui.RangeInput attribute="price" />
    <ui.Hits hitComponent={Name} />
    <ui.InfiniteHits hitComponent={Name} showPrevious={false} />
    <ui.Pagination />
    <ui.ClearRefinements />
    <Status />
  </ui.InstantSearch>,
);
