// The three notations of filters that InstantSearch sends.

import type { Condition, Filter } from "../filter.js";

/** A condition on one field. */
export interface Term {
  field: string;
  condition: Condition<"any">;
  /** The document must not meet the condition. */
  negated: boolean;
}

/** Terms of which one must hold. */
export interface Clause {
  terms: Term[];
  /** The clause has the form that a widget uses for a choice among alternatives: an "or" list, or a bound. */
  choice: boolean;
  /** The clause is from facetFilters or numericFilters, whose values a visitor can change in the URL. */
  ofWidget?: boolean;
}

type AnyFilter = Filter<Record<string, "any">>;

/** Returns clauses as the filter of a search. */
export function filterOf(clauses: readonly Clause[]): AnyFilter[] {
  const filter = ({ field, condition, negated }: Term): AnyFilter => (negated ? { nor: [{ [field]: condition }] } : { [field]: condition });
  return clauses.map(({ terms }) => {
    const [first] = terms;
    if (first && terms.length === 1) return filter(first);
    // A filter may have only 64 conditions, but each may have 1,024 values.
    const values = terms.flatMap((term) => (term.field === first?.field ? (chosenValue(term) ?? []) : []));
    return first && values.length === terms.length ? { [first.field]: values } : { or: terms.map(filter) };
  });
}

/** Returns the terms that widgets have set. */
export function widgetTerms(clauses: readonly Clause[]): Term[] {
  return clauses.flatMap(({ terms, ofWidget }) => (ofWidget ? terms : []));
}

/** Returns the value that a term asks for, if it is an equality. */
export function chosenValue({ condition, negated }: Term): string | undefined {
  return typeof condition === "string" && !negated ? condition : undefined;
}

/** Reads facetFilters, such as ["tags:new", ["brand:A", "brand:B"], "color:-red"]. */
export function facetClauses(filters: unknown): Clause[] {
  return clausesOf("facetFilters", filters, (text) => {
    const [, field, minus, value] = /^([^:]+):(-?)(.*)$/s.exec(text) ?? [];
    if (field === undefined || value === undefined) throw new TypeError(`instantsearch: facetFilters: want attribute:value, not ${JSON.stringify(text)}`);
    if (/<score=\d+>$/.test(value)) throw new TypeError("instantsearch: facetFilters: Lanternist does not support scores");
    return { field, condition: value.replace(/^\\-/, "-"), negated: minus === "-" };
  });
}

/** Reads numericFilters, such as ["price>=10", "temp:-5 TO 7"]. */
export function numericClauses(filters: unknown): Clause[] {
  const clauses = clausesOf("numericFilters", filters, (text) => {
    const [, bounded, gte, lte] = /^([^:]+):\s*(\S+) TO (\S+)$/.exec(text) ?? [];
    if (bounded !== undefined && gte !== undefined && lte !== undefined) return { field: bounded, condition: { gte, lte }, negated: false };
    const [, field, operator, value] = /^([^<>=!]+?)\s*(<=|>=|!=|<|>|=)\s*([^\s<>=]+)$/.exec(text) ?? [];
    if (field === undefined || operator === undefined || value === undefined) {
      throw new TypeError(`instantsearch: numericFilters: want a comparison such as price>=10, not ${JSON.stringify(text)}`);
    }
    return comparison(field, operator, value);
  });
  return clauses.map((clause) => ({ ...clause, choice: true }));
}

function clausesOf(name: string, filters: unknown, read: (text: string) => Term): Clause[] {
  const wrong = () => new TypeError(`instantsearch: ${name}: want a list of strings, or of lists of strings`);
  const entries: unknown = typeof filters === "string" ? [filters].filter(Boolean) : filters;
  if (!Array.isArray(entries)) throw wrong();
  const clauses = entries.map((entry: unknown) => ({
    ofWidget: true,
    choice: Array.isArray(entry),
    terms: [entry].flat().map((text) => {
      if (typeof text !== "string") throw wrong();
      return read(text);
    }),
  }));
  return clauses.filter(({ terms }) => terms.length > 0);
}

const operators = new Map([["<", "lt"], ["<=", "lte"], [">", "gt"], [">=", "gte"]]);

function comparison(field: string, operator: string, value: string): Term {
  return { field, condition: { [operators.get(operator) ?? "eq"]: value }, negated: operator === "!=" };
}

/** Reads filters, such as `in_stock:true AND (brand:"A B" OR price:10 TO 20) AND NOT rating < 3`. */
export function textClauses(text: string): Clause[] {
  const tokens: string[] = text.match(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[<>!]=|[^\s"'():<>=!]+|\S/gs) ?? [];
  const take = (token: string) => tokens[0] === token && tokens.shift() !== undefined;
  const wrong = (wanted: string) =>
    new TypeError(`instantsearch: filters: want ${wanted} ${tokens[0] === undefined ? "at the end" : `before ${JSON.stringify(tokens[0])}`}`);

  function word(wanted: string): string {
    const [token = ""] = tokens;
    if (/^(["'():<>=!]=?)?$/.test(token)) throw wrong(wanted);
    tokens.shift();
    return /^["']/.test(token) ? token.slice(1, -1).replace(/\\(.)/gs, "$1") : token;
  }

  function term(): Term {
    const negated = take("NOT");
    const field = word("an attribute");
    if (take(":")) {
      const value = word("a value");
      return { field, condition: take("TO") ? { gte: value, lte: word("a number") } : value, negated };
    }
    const operator = ["<", "<=", ">", ">=", "=", "!="].find(take);
    if (operator === undefined) throw wrong("a colon or a comparison");
    const compared = comparison(field, operator, word("a number"));
    return { ...compared, negated: compared.negated !== negated };
  }

  function clause(): Clause {
    const grouped = take("(");
    const terms = [term()];
    while (take("OR")) terms.push(term());
    if (grouped && !take(")")) throw wrong('OR or ")"');
    return { terms, choice: false };
  }

  const clauses = tokens.length > 0 ? [clause()] : [];
  while (take("AND")) clauses.push(clause());
  if (tokens.length > 0) throw wrong("AND");
  return clauses;
}
