// The four states in which a screen does not show the whole, present answer: loading, failed, outdated and cut off.
import { createContext, html, useContext, useEffect, useState } from "../lib/preact-htm.min.js";
import { ago, clock } from "../format.js";
import { Failure } from "./layout.js";

/** Whether a notice above says that the data is outdated. The parts below do not repeat it. */
const IsOutdated = createContext(false);

export const useOutdated = () => useContext(IsOutdated);

export const Loading = ({ children = "Loading…" }) => html`<p class="empty" aria-busy="true">${children}</p>`;

/**
 * Shows a result of useResource. Its child is a function of the data.
 * The data of an earlier request is dimmed. Data that could not be renewed has its age, and loses its colours.
 */
export function Loaded({ from: { data, error, received, loading, overdue }, children }) {
  const known = useOutdated();
  const outdated = Boolean(data && !loading && (error || overdue));
  const content = html`
    ${loading && html`<p class="notice busy loading" aria-busy="true">Loading…</p>`}
    ${outdated && !known && html`<${Outdated} error=${error} received=${received} />`}
    <div class="loaded ${loading ? "earlier" : ""} ${outdated ? "outdated" : ""}">
      <${IsOutdated.Provider} value=${known || outdated}>${data && children(data)}<//>
    </div>`;
  // Preact can misplace the neighbours of a component whose number of elements changes, so this one has one.
  return html`<div class="loaded">${data ? content : error ? html`<${Failure} error=${error} />` : html`<${Loading} />`}</div>`;
}

function Outdated({ error, received }) {
  const [, tick] = useState();
  useEffect(() => {
    const timer = setInterval(() => tick({}), 1000);
    return () => clearInterval(timer);
  }, []);
  // The age is hidden from screen readers, which would announce each second.
  const age = html`This is the state of ${clock(received)}<span aria-hidden="true"> (${ago(received)})</span>.`;
  return error
    ? html`<${Failure} error=${error}>${age}<//>`
    : html`<p class="notice warn" role="status">No newer data has arrived. ${age}</p>`;
}

/**
 * Says what a list leaves out, and offers the rest.
 * @param {{more?: [string, string | Function]}} props the label of the offer, and its address or its function
 */
export function CutOff({ children, more }) {
  const [label, target] = more || [];
  const offer =
    typeof target === "function"
      ? html`<button class="small" onClick=${target}>${label}</button>`
      : target && html`<a class="button small" href=${target}>${label}</a>`;
  return html`<p class="row cut-off"><span>${children}</span>${offer}</p>`;
}
