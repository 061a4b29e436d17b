// Autocomplete and Hits send their own searches to one view.
import { Lanternist } from "@lanternist/client";
import { searchClient } from "@lanternist/client/instantsearch";
import { createRoot } from "react-dom/client";
import * as ui from "react-instantsearch";

const client = searchClient(new Lanternist({ url: location.origin }));

createRoot(document.getElementById("page")!).render(
  <ui.InstantSearch searchClient={client} indexName="product_page" future={{ preserveSharedStateOnUnmount: true }}>
    <ui.Autocomplete indices={[{ indexName: "product_page", itemComponent: ({ item }) => <span>{item.objectID}</span> }]} />
    <ui.Stats />
    <ui.Hits />
  </ui.InstantSearch>,
);
