// The bodies of answers, with the names that the API uses. A test compares them with the daemon's OpenAPI document.

/** Any JSON value. A number that would be rounded is a string of digits. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** An offset of the journal. Beyond Number.MAX_SAFE_INTEGER, it is a string of digits. */
export type Offset = number | `${bigint}`;

/** A document in a list. */
export interface Entry<D> {
  id: string;
  /** The offset with which the document was written. */
  version: Offset;
  document: D;
  /** A newer version of the document is a dead letter. */
  outdated?: boolean;
}

/** A page of a lookup, ordered by id as text. */
export interface LookupPage<D> {
  documents: Entry<D>[];
  /** Gets the next page. Absent on the last one. */
  cursor?: string;
  /** How many documents of the view could not be written. The page may have older versions, or lack them. */
  dead_letters?: number;
  /** Warnings about the answer. */
  notes?: string[];
}

/** The answer of sync. */
export interface Synced<D> {
  /** In the order of the ids. */
  documents: Entry<D>[];
  /** The ids without a document. */
  missing: string[];
  /** A token for the state that the answer reflects. */
  position: string;
}

/** A page of a search. */
export interface SearchPage<D> {
  total: number;
  /** False if total is a lower bound, or with approximate an estimate. */
  exact: boolean;
  /** Some counts of total, facets and ranges are estimated from a sample. */
  approximate?: boolean;
  /** With text: the hits have all words, or only some because no document has all, or were also found by meaning. */
  matched?: "all" | "some" | "hybrid";
  /** The text with the corrections that the hits of this page show. Absent if there are none. */
  corrected?: string;
  /** Always absent, because all matches are ranked. */
  ranking_cut?: boolean;
  /** With meaning: how many documents of the view wait for their vector. */
  pending?: number;
  documents: Hit<D>[];
  facets?: Facet[];
  stats?: Stats[];
  distinct?: Distinct[];
  ranges?: Ranges[];
  /** With groupBy. */
  groups?: Group[];
  /** There are more groups than groupSize. */
  more_groups?: boolean;
  /** A group may be missing or lack documents. Never in Postgres. */
  approximate_groups?: boolean;
  /** Gets the next page. Absent on the last one. */
  cursor?: string;
  /** How many documents of the view could not be written. The page may have older versions, or lack them. */
  dead_letters?: number;
  /** Warnings about the answer, and about probable mistakes in the query. */
  notes?: string[];
  took_ms: number;
}

/** A document that a search has found. */
export interface Hit<D> extends Entry<D> {
  /** Present if the results are ordered by relevance. */
  score?: number;
  /** With meaning: the cosine between the vectors of the text and the document. Absent if the document has no vector. */
  similarity?: number;
  /** With near: the distance in metres. Absent if the document has no place. */
  distance?: number;
  /** Fragments by field. Matches are in `<em>`, and all other text is escaped for HTML. */
  highlight?: Record<string, string[]>;
  /** Fields with a value that cannot be searched. */
  not_indexed?: string[];
}

/** The most frequent values of a field. */
export interface Facet {
  field: string;
  values: { value: string | number | boolean; count: number }[];
  /** The sum of the counts of the values that are not listed. */
  other: number;
}

/** A summary of the finite numbers of a field, as doubles. */
export interface Stats {
  field: string;
  /** How many documents have a number. With 0, min, max and avg are absent. */
  count: number;
  min?: number;
  max?: number;
  /** Absent if it is too large for a double, as is avg. */
  sum?: number;
  avg?: number;
  /** A date or a time has these in place of the numbers. */
  earliest?: string;
  latest?: string;
  /** The daemon has computed with doubles, so the last digits may be wrong. */
  rounded?: boolean;
}

/** The number of different values of a field. */
export interface Distinct {
  field: string;
  count: number;
  /** count is an estimate. Postgres never sets it. */
  approximate?: boolean;
}

/** The matches that have the same values in the keys of groupBy. */
export interface Group {
  /** The values by path. A period is given by its beginning. */
  key: Record<string, string | number | boolean | null>;
  /** How many documents the group has. */
  count: number;
  stats?: GroupStats[];
  distinct?: Distinct[];
}

/** The statistics of a group. Unless rounded is set, min, max and sum are exact: a string has more digits than a number can. */
export interface GroupStats extends Omit<Stats, "min" | "max" | "sum"> {
  min?: number | `${number}`;
  max?: number | `${number}`;
  sum?: number | `${number}`;
}

/** The ranges of a field, in ascending order. */
export interface Ranges {
  field: string;
  /** Each counts the documents from `from` to below `to`. The first has no `from`, and the last no `to`. */
  ranges: { from?: string; to?: string; count: number }[];
}

/** A page of the changes of a document, newest first. */
export interface HistoryPage<D> {
  view: string;
  id: string;
  changes: Change<D>[];
  /** Gets the next page. Absent on the last one. */
  cursor?: string;
  /** Why older changes are not known. */
  end?: string;
  end_summary?: string;
}

/** A transaction that changed a document. End users do not get its id, events, context or error. */
export interface Change<D> {
  time: string;
  position: string;
  xid?: number;
  offset: Offset;
  events?: string[];
  correlation_id?: string;
  causation_id?: string;
  traceparent?: string;
  metadata?: Json;
  change: "created" | "updated" | "deleted" | "failed";
  fields: { path: string; was?: Json; is?: Json }[];
  /** More fields differ than are listed. */
  more?: boolean;
  /** With the option documents: the document after the change, or null. */
  document?: D | null;
  error?: string;
}

/** The body of an error (RFC 9457). */
export interface Problem {
  type?: string;
  title?: string;
  status?: number;
  detail?: string;
  instance?: string;
  /** The kind of the error, such as "view_paused". */
  code?: string;
  errors?: ProblemDetail[];
  /** The token that the answer had to reflect. */
  wanted?: string;
  /** The position that the view has reached. */
  reached?: string;
}

/** One wrong parameter. */
export interface ProblemDetail {
  /** Such as "query.filter". */
  location?: string;
  message?: string;
  value?: Json;
}
