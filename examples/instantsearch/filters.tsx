import { type SubmitEvent, useEffect, useRef } from "react";
import { ClearRefinements, Menu, RefinementList, useCurrentRefinements, useInstantSearch, useRange } from "react-instantsearch";

/** On a phone, the filters begin folded, so that the hits are near the search box. */
const wide = matchMedia("(width >= 45rem)").matches;

const showMore = {
  showMore: true,
  showMoreLimit: 100,
  translations: { showMoreButtonText: ({ isShowingMore }: { isShowingMore: boolean }) => (isShowingMore ? "Show fewer" : "Show the top 100") },
};

export function Filters() {
  const chosen = useCurrentRefinements().items.flatMap((item) => item.refinements).length;
  const { error } = useInstantSearch({ catchError: true });
  return (
    <aside className={error ? "failed" : ""}>
      <details open={wide}>
        <summary>Filters{chosen > 0 && ` (${chosen})`}</summary>
        <h2>Department</h2>
        <Menu attribute="category.parent.name" limit={8} {...showMore} />
        <h2>Category</h2>
        <RefinementList attribute="category.name" limit={6} {...showMore} />
        <h2>Tags</h2>
        <RefinementList attribute="tags" operator="and" limit={6} {...showMore} />
        <h2>Price</h2>
        <Price />
      </details>
      <ClearRefinements translations={{ resetButtonText: "Clear filters" }} />
    </aside>
  );
}

/** RangeInput refuses a number outside the prices of the present hits, such as 0. This form accepts any. */
function Price() {
  const { range } = useRange({ attribute: "price", precision: 2 });
  const { indexUiState, setIndexUiState } = useInstantSearch();
  const chosen: unknown = indexUiState.range?.price; // from the URL
  const [from, to] = typeof chosen === "string" ? chosen.split(":").map((text) => (Number.isFinite(Number(text)) ? text : "")) : [];
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => form.current?.reset(), [from, to]);
  const submit = (event: SubmitEvent<HTMLFormElement>) => {
    event.preventDefault();
    const values = new FormData(event.currentTarget);
    setIndexUiState((state) => ({ ...state, page: 1, range: { price: `${values.get("from")}:${values.get("to")}` } }));
  };
  const input = { type: "number", min: 0, step: "any", className: "ais-RangeInput-input" };
  return (
    <form ref={form} className="price" onSubmit={submit}>
      <input {...input} name="from" aria-label="Lowest price" defaultValue={from ?? ""} placeholder={String(range.min ?? "")} />
      to
      <input {...input} name="to" aria-label="Highest price" defaultValue={to ?? ""} placeholder={String(range.max ?? "")} />
      <button className="ais-RangeInput-submit">Go</button>
    </form>
  );
}
