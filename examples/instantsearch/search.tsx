import { Lanternist } from "@lanternist/client";
import { searchClient } from "@lanternist/client/instantsearch";
import { createRoot } from "react-dom/client";
import { InstantSearch, SearchBox } from "react-instantsearch";
import { Filters } from "./filters";
import { Results } from "./results";

const api = new Lanternist({ url: location.origin });
const client = searchClient(api, { product_page: { ranges: ["price"] } });

// SearchBox keeps its text while it has the focus, also after Back.
addEventListener("popstate", () => document.querySelector<HTMLElement>("input:focus")?.blur());

createRoot(document.getElementById("page")!).render(
  <InstantSearch searchClient={client} indexName="product_page" routing future={{ preserveSharedStateOnUnmount: true }}>
    <header>
      <h1>Products</h1>
      <SearchBox placeholder="Search products" autoFocus />
    </header>
    <Filters />
    <Results />
  </InstantSearch>,
);
