import { html } from "../lib/preact-htm.min.js";
import { clock, duration, secondsBetween } from "../format.js";

const longQuiet = 60; // seconds

/** Entries at equal distances. A long time between two of them is one line of text. The child renders an entry. */
export function Timeline({ entries, keyOf, timeOf = (entry) => entry.time, toneOf, children }) {
  const item = (entry, i) => {
    const seconds = i && secondsBetween(timeOf(entries[i - 1]), timeOf(entry));
    const distance = ` · ${duration(Math.abs(seconds))} ${seconds > 0 ? "later" : "earlier"}`;
    return html`
      <li key=${keyOf(entry)} class=${toneOf?.(entry)}>
        <p class="muted"><time>${clock(timeOf(entry))}</time>${Math.abs(seconds) >= longQuiet && distance}</p>
        ${children(entry)}
      </li>`;
  };
  return html`<ol class="timeline">${entries.map(item)}</ol>`;
}
