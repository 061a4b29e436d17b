// JSON values. Personal data is not part of the page until the user asks for it.
import { html, useState } from "../lib/preact-htm.min.js";
import { clip, count, isNested, plain, within } from "../format.js";
import { useResource } from "../hooks.js";

const membersShown = 50;
const charactersShown = 200;
const differenceShown = 80; // characters
const depthShown = 12;
const fragmentsShown = 2;

/** Reports whether the value at a path is, contains or is part of one of the personal fields. */
export function isPersonal(path, personal = []) {
  const field = path.replace(/\[\d+\]/g, "");
  return personal.some((other) => !field || within(field, other) || within(other, field));
}

export function Masked({ when, children }) {
  const [shown, setShown] = useState(false);
  if (!when || shown) return children;
  return html`<button class="masked" aria-label="Show personal data" title="Show personal data" onClick=${() => setShown(true)} />`;
}

/** One value. With `limit`, it has that many characters, after the first `skip`. With `bare`, a string has no quotes. */
export function Value({ value = null, skip = 0, limit = Infinity, bare, masked }) {
  const type = value === null ? "null" : JSON.isRawJSON?.(value) ? "number" : typeof value;
  const text =
    (skip ? "…" : "") + clip((bare ? plain(value) : JSON.stringify(value)).slice(skip), limit).toWellFormed();
  return html`<${Masked} when=${masked}><span class=${bare && value !== null ? "" : `value ${type}`}>${text}</span><//>`;
}

/** A value before and after a change. Long ones begin shortly before their first difference. */
export function Difference({ was = null, is = null, masked }) {
  const [all, setAll] = useState(false);
  const [before, after] = [JSON.stringify(was), JSON.stringify(is)];
  const cut = !all && Math.max(before.length, after.length) > differenceShown;
  let same = 0;
  while (same < before.length && before[same] === after[same]) same++;
  const part = cut ? { skip: same > differenceShown / 2 ? same - differenceShown / 4 : 0, limit: differenceShown } : {};
  return html`
    <${Value} value=${was} masked=${masked} ...${part} />${" → "}<${Value} value=${is} masked=${masked} ...${part} />
    ${cut && html`${" "}<button class="small" onClick=${() => setAll(true)}>Whole values</button>`}`;
}

const entities = { lt: "<", gt: ">", amp: "&", quot: '"' };

const unescaped = (text) =>
  text.replace(/&(?:#(x[\da-f]+|\d+)|(\w+));/gi, (entity, code, name) =>
    code ? String.fromCodePoint(Number(`0${code}`)) : (entities[name] ?? entity),
  );

/** The fragments of a search's highlight. They are HTML with matches in em, and are converted to text nodes. */
export function Highlight({ fragments }) {
  const parts = fragments
    .slice(0, fragmentsShown)
    .join(" … ")
    .split(/<\/?em>/);
  return parts.map((part, i) => (i % 2 ? html`<mark>${unescaped(part)}</mark>` : unescaped(part)));
}

/**
 * An object or a list as a tree. With `select`, the names are buttons; `marked` reports which paths to highlight.
 * @param {{value: any, personal?: string[], select?: Function, marked?: Function}} props
 */
export function Tree({ value, path = "", depth = 0, ...options }) {
  const [all, setAll] = useState(false);
  const members = isNested(value) ? Object.entries(value) : [];
  if (!members.length || depth > depthShown || options.personal?.includes(path.replace(/\[\d+\]/g, ""))) {
    const cut = !all && plain(value).length > charactersShown;
    return html`
      <${Value} value=${value} limit=${cut ? charactersShown : Infinity}
        masked=${value !== null && isPersonal(path, options.personal)} />
      ${cut && html`<button class="small" onClick=${() => setAll(true)}>Whole value</button>`}`;
  }
  const member = ([key, inner]) => {
    const name = Array.isArray(value) ? `[${key}]` : key || '""';
    const at = Array.isArray(value) || !path ? path + name : `${path}.${name}`;
    return html`
      <li key=${key} class=${options.marked?.(at) ? "marked" : ""}>
        ${
          options.select
            ? html`<button class="name" onClick=${() => options.select(at)}>${name}</button>`
            : html`<span class="name">${name}</span>`
        }
        <${Tree} value=${inner} path=${at} depth=${depth + 1} ...${options} />
      </li>`;
  };
  const hidden = all ? 0 : members.length - membersShown;
  return html`
    <ul class="tree">
      ${(all ? members : members.slice(0, membersShown)).map(member)}
      ${hidden > 0 && html`<li><button class="small" onClick=${() => setAll(true)}>${count(hidden, "more value")}</button></li>`}
    </ul>`;
}

/** Data whose origin is not known by column. It is masked as a whole if any table has personal data. */
export function Payload({ value }) {
  const { data } = useResource("/v1/schemas", { version: 0 });
  return html`<${Masked} when=${data?.tables.some((table) => table.personal) ?? true}><${Tree} value=${value} /><//>`;
}
