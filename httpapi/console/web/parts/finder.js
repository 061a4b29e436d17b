import { html, useEffect, useRef, useState } from "../lib/preact-htm.min.js";
import { link, submit } from "../route.js";

/** Returns pairs of text and address for an input such as "relays", "order 42", "order.placed" or an event's id. */
function matches(text, menu, views) {
  const [word, id] = text.split(/[ /]+(.*)/);
  const named = views.filter((view) => view.name.includes(word.toLowerCase()));
  const documentOf = (id) => (view) => [`Document ${id} of ${view.name}`, link(["views", view.name, id])];
  const found = [
    ...menu
      .filter(({ title }) => title.toLowerCase().includes(text.toLowerCase()))
      .map((m) => [m.title, link([m.name])]),
    ...named.map(id ? documentOf(id) : (view) => [`View ${view.name}`, link(["views", view.name])]),
  ];
  if (/^[\da-f]{8,}-[\w.-]+$/.test(text)) found.push([`Event ${text}`, link(["events", text])]);
  if (/^\w+\.[\w.*]+$/.test(text)) found.push([`Events of type ${text}`, link(["events"], { type: text })]);
  return [...found, ...(named.length ? [] : views.map(documentOf(text)))].slice(0, 10);
}

/** The input at the top. "/" focuses it, Enter opens the first match, and Tab reaches the others. */
export function Finder({ menu, views }) {
  const [text, setText] = useState("");
  const input = useRef();
  useEffect(() => {
    const pressed = (event) => {
      if (event.key === "Escape") setText("");
      if (event.key !== "/" || event.target.matches("input, textarea, select")) return;
      event.preventDefault();
      input.current.focus();
    };
    addEventListener("keydown", pressed);
    return () => removeEventListener("keydown", pressed);
  }, []);
  const found = text.trim() ? matches(text.trim(), menu, views) : [];
  const openFirst = () => {
    if (found.length) location.hash = found[0][1];
    setText("");
  };
  return html`
    <form class="finder" role="search" onSubmit=${submit(openFirst)}>
      <input ref=${input} value=${text} onInput=${(event) => setText(event.target.value)} autocomplete="off"
        aria-label="Go to a view, document or event" aria-keyshortcuts="/" placeholder="Go to a view, id or event" />
      ${
        found.length > 0 &&
        html`
        <ul>${found.map(([title, href]) => html`<li><a href=${href} onClick=${() => setText("")}>${title}</a></li>`)}</ul>`
      }
    </form>`;
}
