// A visitor can put any value of a widget into the URL, such as a word for a number. The daemon refuses such a filter.

import type { Lanternist } from "../client.js";
import { ProblemError } from "../errors.js";
import { filterOf, type Term, widgetTerms } from "./clauses.js";
import type { Search } from "./request.js";

export function isRefusal(error: unknown): boolean {
  return error instanceof ProblemError && error.status === 422;
}

/** The most values that are tried one by one. */
const triedMax = 8;

/**
 * Finds the values of widgets that do not fit their fields, and returns a search in which these match no document.
 * It returns undefined if all values fit. The refusal then has another cause.
 */
export async function withoutUnfitValues(api: Lanternist, search: Search): Promise<Search | undefined> {
  const accepts = (term: Term) =>
    api.view(search.view).search({ filter: filterOf([{ terms: [term], choice: false }]), size: 0 }).then(
      () => true,
      (error: unknown) => {
        if (isRefusal(error)) return false;
        throw error;
      },
    );
  const exists = ({ field }: Term, negated: boolean): Term => ({ field, condition: { exists: true }, negated });
  const unfit = new Set<Term>();
  for (const term of widgetTerms(search.clauses).slice(0, triedMax)) {
    if (!(await accepts(term)) && (await accepts(exists(term, false)))) unfit.add(term);
  }
  if (unfit.size === 0) return undefined;
  const clauses = search.clauses.flatMap((clause) => {
    const [first] = clause.terms;
    const terms = clause.terms.filter((term) => !unfit.has(term));
    if (!first || clause.terms.some((term) => unfit.has(term) && term.negated)) return []; // every document meets it
    if (terms.length > 0) return [{ ...clause, terms }];
    return [true, false].map((negated) => ({ ...clause, terms: [exists(first, negated)] })); // no document meets both
  });
  return { ...search, clauses };
}
