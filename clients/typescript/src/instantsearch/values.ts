// The search box of a refinement list.

import type { Lanternist } from "../client.js";
import { LanternistError } from "../errors.js";
import { filterOf } from "./clauses.js";
import { mark, type Span } from "./highlight.js";
import { facetSizeMax, matchesOf, type Search, type ValuesOf } from "./request.js";

/** The answer to a search for the values of a facet. */
export interface ValuesResult {
  facetHits: { value: string; highlighted: string; count: number }[];
  exhaustiveFacetsCount: boolean;
}

/**
 * Returns the most frequent values that contain a text. It first looks among the most frequent of all values, which
 * needs no index. If a rarer one could belong to the answer, it asks again with the filter ~.
 */
export async function searchValues(api: Lanternist, search: Search, { field, text, size }: ValuesOf, signal: AbortSignal): Promise<ValuesResult> {
  const wanted = fold(text.trim());
  const filter = filterOf(search.clauses);
  for (const narrowing of [[], [{ [field]: { contains: text.trim() } }]]) {
    const query = { ...matchesOf(search), filter: [...filter, ...narrowing], size: 0, facets: [field], facetSize: facetSizeMax };
    const { values = [], other = 0 } = (await api.view(search.view).search(query, { signal })).facets?.[0] ?? {};
    const found = values.filter(({ value }) => value !== "" && fold(String(value)).includes(wanted)).slice(0, size);
    if (other > 0 && found.length < size) continue;
    const facetHits = found.map(({ value, count }) => ({
      value: String(value),
      highlighted: mark(String(value), spansOf(String(value), wanted), search.tags),
      count,
    }));
    return { facetHits, exhaustiveFacetsCount: true };
  }
  throw new LanternistError(`instantsearch: the documents with this text in the list ${field} have over ${facetSizeMax} values there; type more of the value`);
}

/** Returns the first place at which a value has a folded text. */
function spansOf(value: string, wanted: string): Span[] {
  const letters = Array.from(value.matchAll(/\P{M}\p{M}*/gu), ({ 0: letter, index }) => ({ span: [index, index + letter.length], folded: fold(letter) }));
  const spans = letters.flatMap(({ span, folded }) => Array.from({ length: folded.length }, () => span));
  const at = letters.map(({ folded }) => folded).join("").indexOf(wanted);
  const [from, to] = [spans[at]?.[0], spans[at + wanted.length - 1]?.[1]];
  return from === undefined || to === undefined ? [] : [[from, to]];
}

const plainLetters = new Map(
  Object.entries({
    ß: "ss", æ: "ae", œ: "oe", ø: "o", ł: "l", đ: "d", ð: "d", þ: "th", ħ: "h", ŧ: "t", ı: "i",
    ŋ: "n", ĸ: "k", ə: "e", ς: "σ", ё: "е", "’": "'", "‘": "'", ʼ: "'", ʻ: "",
  }),
);

/** Returns a text in lower case and without accents, as the daemon's filter ~ compares it. */
function fold(text: string): string {
  const plain = text
    .normalize("NFKD")
    .replace(/[\p{Cf}\p{Variation_Selector}]/gu, "")
    .replace(/([\p{sc=Latin}\p{sc=Greek}\p{sc=Arabic}\p{sc=Hebrew}])\p{Mn}+/gu, "$1")
    .toLowerCase()
    .normalize("NFC");
  return Array.from(plain, (letter) => plainLetters.get(letter) ?? letter).join("");
}
