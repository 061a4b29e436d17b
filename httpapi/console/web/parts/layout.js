// The elements that all screens are made of.
import { createContext, html, useContext, useEffect, useLayoutEffect, useRef } from "../lib/preact-htm.min.js";
import { count, number } from "../format.js";

/** The number of all problems, for the title of the browser's tab. */
export const ProblemCount = createContext(0);

export function Page({ title, lead, actions, children }) {
  const problems = useContext(ProblemCount);
  useEffect(() => {
    document.title = `${problems ? `(${problems}) ` : ""}${title} · Lanternist`;
  }, [title, problems]);
  return html`
    <div class="heading">
      <div><h1>${title}</h1>${lead && html`<p class="muted">${lead}</p>`}</div>
      ${actions && html`<div class="row">${actions}</div>`}
    </div>
    ${children}`;
}

export function Card({ title, aside, children, class: name = "" }) {
  return html`
    <section class="card ${name}">
      ${title && html`<div class="heading"><h2>${title}</h2><div class="row muted">${aside}</div></div>`}
      ${children}
    </section>`;
}

/** A state as a word. The tone (good, busy, warn, bad or plain) gives it a colour and a shape. */
export const Badge = ({ tone = "plain", children }) => html`<span class="badge ${tone}">${children}</span>`;

/** The name of a table or a field. A line may end after its dots and underscores, so that its words stay whole. */
export const Name = ({ of }) => of.split(/(?<=[._])/).map((part, i) => (i ? [html`<wbr />`, part] : part));

export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;

/** A message of the daemon. What it has between backticks is shown as code. */
export const Message = ({ text }) =>
  text.split(/`([^`\n]+)`/).map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));

/** Indented text, such as YAML. The rest of a line that is too long is indented further than its beginning. */
export function Listing({ text = "" }) {
  const line = (one) => html`<span style=${{ "--indent": `${one.search(/[^ ]|$/) + 4}ch` }}>${one}</span>`;
  return html`<pre class="listing">${text.split(/(?<=\n)/).map(line)}</pre>`;
}

export const Notes = ({ notes = [], tone = "warn" }) =>
  notes.map((note) => html`<p class="notice ${tone}"><${Message} text=${note} /></p>`);

export function Failure({ error, children }) {
  return error && html`<p class="notice bad" role="alert"><${Message} text=${error.message} /> ${children}</p>`;
}

/** Shows the state of useAction. */
export function Outcome({ of: { busy, message, error } }) {
  return html`
    <div class="outcome ${busy ? "working" : ""}" role="status">
      ${(busy || message) && html`<p class="notice busy">${message ?? "Working…"}</p>`}
      <${Failure} error=${error} />
    </div>`;
}

/**
 * A table, which becomes a list of labelled values on a phone. What `below` returns for a row gets the whole width.
 * @param {{columns: {title: string, cell: Function, numeric?: boolean}[], rows: any[], keyOf?: Function,
 *   below?: Function, empty?: string}} props
 */
export function Table({ columns, rows, keyOf, below, empty }) {
  if (!rows.length) return html`<${Empty}>${empty}<//>`;
  const align = (column) => (column.numeric ? "numeric" : "");
  const linesOf = (row) => {
    const [key, more] = [keyOf?.(row), below?.(row)];
    const cells = columns.map((c) => html`<td data-title=${c.title} class=${align(c)}>${c.cell(row)}</td>`);
    return [
      html`<tr key=${key}>${cells}</tr>`,
      more && html`<tr key=${key && `${key}\0`} class="below"><td colspan=${columns.length}>${more}</td></tr>`,
    ].filter(Boolean);
  };
  return html`
    <div class="table"><table>
      <thead><tr>${columns.map((c) => html`<th scope="col" class=${align(c)}>${c.title}</th>`)}</tr></thead>
      <tbody>${rows.flatMap(linesOf)}</tbody>
    </table></div>`;
}

/** A list of named values. Those that are undefined are left out. */
export function Facts({ of }) {
  const known = Object.entries(of).filter(([, value]) => value !== undefined);
  return html`<dl class="facts">${known.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`;
}

/** The number of problems behind a link. It is red unless all are warnings. `total` and `noun` count other things. */
export function Count({ of = [], total = of.length, noun = "problem" }) {
  const tone = of.some((problem) => problem.tone !== "warn") ? "bad" : "warn";
  const label = count(total, noun);
  return (
    total > 0 &&
    html`<span class="badge count ${tone}" role="img" aria-label=${label} title=${label}>${number(total)}</span>`
  );
}

/** Links to the objects of a screen, one of which is shown. problems returns those of an object. */
export function Choices({ label, names, current, href, problems }) {
  return html`
    <nav class="choices" aria-label=${label}>
      ${names.map((name) => html`<a href=${href(name)} aria-current=${name === current}>${name}<${Count} of=${problems?.(name)} /></a>`)}
    </nav>`;
}

/** A labelled input. What the user types stays until `initial` changes. */
export function Field({ label, initial, ...attributes }) {
  const input = useRef();
  useLayoutEffect(() => {
    input.current.value = initial ?? "";
  }, [initial]);
  return html`
    <label class="field">
      ${label}<input ref=${input} autocomplete="off" autocapitalize="off" spellcheck=${false} ...${attributes} />
    </label>`;
}

/** A labelled checkbox. */
export function Check({ checked, toggle, children }) {
  return html`<label class="check"><input type="checkbox" checked=${checked} onChange=${toggle} /><span>${children}</span></label>`;
}

/** Checkboxes for some of the offered names, folded behind their number. */
export function Chooser({ title, offered, chosen, choose }) {
  const toggle = (name) => choose(offered.filter((other) => chosen.includes(other) !== (other === name)));
  const box = (name) =>
    html`<${Check} key=${name} checked=${chosen.includes(name)} toggle=${() => toggle(name)}><${Name} of=${name} /><//>`;
  return html`
    <details>
      <summary>${title} <span class="muted">${chosen.length} of ${number(offered.length)}</span></summary>
      <div class="row checks" role="group" aria-label=${title}>${offered.map(box)}</div>
    </details>`;
}

/** A labelled list of options, each a text or a pair of value and text. */
export function Select({ label, value, options, choose, disabled }) {
  const pairs = options.map((option) => (Array.isArray(option) ? option : [option, option]));
  return html`
    <label class="field">
      ${label}
      <select value=${value} disabled=${disabled} onChange=${(event) => choose(event.target.value)}>
        ${pairs.map(([id, text]) => html`<option value=${id}>${text}</option>`)}
      </select>
    </label>`;
}
