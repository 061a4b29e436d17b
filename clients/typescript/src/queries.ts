// The arguments of reads. They follow from the types that `lanternist types` prints.

import type { Json } from "./envelopes.js";
import type { Filter } from "./filter.js";

/** The kind of values that a path is compared with. A filter can only test whether an "exists" field has a value. */
export type Kind = "text" | "number" | "boolean" | "date" | "any" | "exists";

/** What `lanternist types` prints for each view. */
export interface ViewTypes {
  document: unknown;
  /** A union with one member for each lookup: the kind of each of its fields. */
  lookups: Record<string, Kind>;
  /** The kind of each path, or never if the view cannot be searched. */
  search: Record<string, Kind>;
  history: boolean;
}

/** The views of a client without generated types. */
export type AnyViews = Record<
  string,
  { document: Record<string, Json>; lookups: Record<string, "any">; search: Record<string, "any">; history: true }
>;

/** The id of a document. */
export type Id = string | number | bigint;

/** A value that a field of some kind is compared with. */
export type Value<K> = K extends "text"
  ? string
  : K extends "number"
    ? number | bigint | string
    : K extends "boolean"
      ? boolean
      : K extends "date"
        ? string | Date
        : K extends "any"
          ? string | number | bigint | boolean | Date
          : never;

/** What every object inherits under a name such as "constructor". An optional member of that name must allow it. */
export type Inherited<P> = P extends keyof typeof Object.prototype ? (typeof Object.prototype)[P] : never;

type AllKeys<L> = L extends unknown ? keyof L : never;

/** A value for each field of exactly one lookup. */
export type LookupValues<L, All = L> = L extends unknown
  ? { [P in keyof L]: Value<L[P]> } & { [P in Exclude<AllKeys<All>, keyof L>]?: Inherited<P> }
  : never;

/** The paths that sorts and facets can name. */
export type ExactPath<S> = keyof { [P in keyof S as S[P] extends "exists" ? never : P]: true } & string;

/** T, if the view can be searched. */
export type IfSearched<S, T> = [S] extends [never] ? never : T;

/** The options of every read. */
export interface ReadOptions {
  /** Ends the call, which then rejects with the signal's reason. */
  signal?: AbortSignal | undefined;
  /** How long the daemon waits for the client's token, in milliseconds. Default: that of the client. */
  waitMs?: number | undefined;
}

/** The options of a lookup. */
export interface LookupOptions extends ReadOptions {
  /** The most documents of a page. Default: 100. */
  limit?: number | undefined;
  /** The cursor of the previous page. */
  cursor?: string | undefined;
}

/** The options of history. */
export interface HistoryOptions extends ReadOptions {
  /** Only changes after this time or position. */
  from?: string | Date | undefined;
  /** Only changes up to this time or position. */
  to?: string | Date | undefined;
  /** The most changes of a page. Default: 100. */
  limit?: number | undefined;
  /** The cursor of the previous page. */
  cursor?: string | undefined;
  /** Also return the document after each change. */
  documents?: boolean | undefined;
}

/** A search. S has the kind of each path. */
export interface SearchQuery<S> {
  /** Words to search for. It may be what a user has typed. */
  q?: string | undefined;
  /** Conditions that must all hold. A list allows several on one path. */
  filter?: Filter<S> | readonly Filter<S>[] | undefined;
  /** Paths, with "-" for descending order. "_score" is relevance. */
  sort?: readonly (ExactPath<S> | `-${ExactPath<S>}` | "_score")[] | undefined;
  /** Paths whose most frequent values are counted. */
  facets?: readonly ExactPath<S>[] | undefined;
  /** The most values of each facet. Default: 10. */
  facetSize?: number | undefined;
  /** The most documents of a page. With 0, the answer has only the total and the facets. Default: 20. */
  size?: number | undefined;
  /** The cursor of the previous page. q, filter and sort must stay the same. */
  cursor?: string | undefined;
  /** No further page is needed, so the answer has no cursor. */
  singlePage?: boolean | undefined;
  /** Return the fragments in which q was found. */
  highlight?: boolean | undefined;
  /** Count beyond 10,000 matches. */
  exactTotal?: boolean | undefined;
}

/** The documents that a live query follows. */
export type LiveQuery<T extends ViewTypes> =
  | { id: Id; lookup?: never; filter?: never }
  | { lookup: LookupValues<T["lookups"]>; id?: never; filter?: never }
  | { filter: IfSearched<T["search"], Filter<T["search"]> | readonly Filter<T["search"]>[]>; id?: never; lookup?: never };
