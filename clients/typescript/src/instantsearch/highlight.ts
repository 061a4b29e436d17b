// The daemon returns fragments of HTML. InstantSearch wants each whole value, in the shape of the document.

import type { Hit } from "../envelopes.js";
import { isObject } from "../json.js";
import type { Search, Tags } from "./request.js";

/** The beginning and the end of a match in a text. */
export type Span = [from: number, to: number];

/** A fragment as plain text. */
interface Fragment {
  text: string;
  spans: Span[];
}

/** The daemon returns a value of up to this many characters as one fragment. */
const wholeMax = 100;

/** Returns the _highlightResult of a hit. */
export function highlightResult({ document, highlight = {} }: Hit<unknown>, { highlighted, tags }: Search): unknown {
  const fragments = new Map(Object.entries(highlight).map(([path, list]) => [path, list.map(parseFragment)]));
  const wanted = (path: string) => highlighted.some((name) => name === "*" || `${path}.`.startsWith(`${name}.`) || name.startsWith(`${path}.`));

  function walk(value: unknown, path: string): unknown {
    if (Array.isArray(value)) return value.map((element) => walk(element, path));
    if (isObject(value)) {
      const members = Object.entries(value).map(([name, member]) => ({ name, member, below: path === "" ? name : `${path}.${name}` }));
      return Object.fromEntries(members.filter(({ below }) => wanted(below)).map(({ name, member, below }) => [name, walk(member, below)]));
    }
    const text = value === null ? "" : typeof value === "string" ? value : JSON.stringify(value);
    const spans = takeSpans(text, fragments.get(path) ?? []);
    return { value: mark(text, spans, tags), matchLevel: spans.length > 0 ? "full" : "none", matchedWords: spans.map((span) => text.slice(...span)) };
  }
  return walk(document, "");
}

/** Returns the matches in a value, and removes its fragments from the list. Fragments are in the order of the values. */
function takeSpans(text: string, fragments: Fragment[]): Span[] {
  const spans: Span[] = [];
  const whole = Array.from(text.slice(0, 2 * wholeMax + 1)).length <= wholeMax;
  for (let end = 0, [next] = fragments; next; [next] = fragments) {
    const at = text.indexOf(next.text, end);
    if (at < 0 || (whole && text.trim() !== next.text.trim())) break;
    spans.push(...next.spans.map(([from, to]): Span => [at + from, at + to]));
    end = at + next.text.length;
    fragments.shift();
  }
  return spans;
}

function parseFragment(html: string): Fragment {
  const fragment: Fragment = { text: "", spans: [] };
  for (const [i, part] of html.split(/<\/?em>/).entries()) {
    const from = fragment.text.length;
    fragment.text += part.replace(/&(?:amp|lt|gt|#34|#39);/g, (entity) => characters.get(entity) ?? entity);
    if (i % 2 === 1) fragment.spans.push([from, fragment.text.length]);
  }
  return fragment;
}

const characters = new Map([["&amp;", "&"], ["&lt;", "<"], ["&gt;", ">"], ["&#34;", '"'], ["&#39;", "'"]]);
const entities = new Map([["&", "&amp;"], ["<", "&lt;"], [">", "&gt;"], ['"', "&quot;"], ["'", "&#39;"]]);

/** The tags of InstantSearch and Autocomplete. They escape the text themselves, and then replace these with HTML. */
const placeholders = ["__ais-highlight__", "__aa-highlight__"];

/** Puts the tags around the matches in a text. The result is HTML, unless the tags are placeholders. */
export function mark(text: string, spans: readonly Span[], { pre, post }: Tags): string {
  const escape = (part: string) => (placeholders.includes(pre) ? part : part.replace(/[&<>"']/g, (character) => entities.get(character) ?? character));
  let marked = "";
  let end = 0;
  for (const [from, to] of spans) {
    marked += escape(text.slice(end, from)) + pre + escape(text.slice(from, to)) + post;
    end = to;
  }
  return marked + escape(text.slice(end));
}
