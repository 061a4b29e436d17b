import { Lanternist } from "@lanternist/client";
import { searchClient } from "@lanternist/client/instantsearch";
import type { Hit } from "instantsearch.js";
import { createRoot } from "react-dom/client";
import { Highlight, Hits, InstantSearch, Menu, Pagination, RangeInput, RefinementList, SearchBox, SortBy, Stats } from "react-instantsearch";

const api = new Lanternist({ url: location.origin });
const client = searchClient(api, { product_page: { ranges: ["price"] } });
const sorts = [
  { label: "Best match", value: "product_page" },
  { label: "Lowest price", value: "product_page:price,id" },
];

function Product({ hit }: { hit: Hit<{ name: string; price: number }> }) {
  return <><Highlight hit={hit} attribute="name" /> <b>{hit.price.toFixed(2)}</b></>;
}

createRoot(document.getElementById("page")!).render(
  <InstantSearch searchClient={client} indexName="product_page" routing>
    <aside>
      <Menu attribute="category.parent.name" />
      <RefinementList attribute="category.name" searchable searchablePlaceholder="Category" />
      <RefinementList attribute="tags" operator="and" />
      <RangeInput attribute="price" />
    </aside>
    <main>
      <SearchBox placeholder="Search products" autoFocus />
      <Stats />
      <SortBy items={sorts} />
      <Hits hitComponent={Product} />
      <Pagination />
    </main>
  </InstantSearch>,
);
