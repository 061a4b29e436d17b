// The arguments of reads. They follow from the types that `lanternist types` prints.

import type { Json } from "./envelopes.js";
import type { Filter } from "./filter.js";

/** The kind of values that a path is compared with. An "exists" field has only the operators exists and contains. */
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

/** The paths whose values are of one of the kinds K, or of an unknown kind. */
export type PathOf<S, K extends Kind> = keyof { [P in keyof S as S[P] extends K | "any" ? P : never]: true } & string;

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

/** A key of groups: a path, or the period that contains its time. The zone is "UTC", or a name such as "Europe/Berlin". */
export type GroupKey<S> =
  | ExactPath<S>
  | { path: PathOf<S, "date">; period: "minute" | "5minutes" | "15minutes" | "hour" | "day" | "week" | "month" | "quarter" | "year"; zone?: string | undefined };

/** The order of groups, with "-" for descending order. */
export type GroupSort<S> = `${"" | "-"}${"key" | "count" | `${"sum" | "avg" | "min" | "max"}(${PathOf<S, "number">})` | `${"min" | "max"}(${PathOf<S, "date">})`}`;

/** A search. S has the kind of each path. */
export interface SearchQuery<S> {
  /** Words to search for, with operators. For what a user has typed, prefer text. */
  q?: string | undefined;
  /** What a user has typed, without operators. It needs a view with a text section, and excludes q. */
  text?: string | undefined;
  /** The last word of text may be incomplete. */
  prefix?: boolean | undefined;
  /** The paths in which q or text is looked for. Default: all searched fields. */
  in?: readonly (keyof S & string)[] | undefined;
  /** A number, such as the sales. The score is multiplied by ln(2 + its value). "_none" turns off the view's default. */
  boost?: PathOf<S, "number"> | "_none" | undefined;
  /** The share of the vector score, from 0 to 1. It needs text, and a view with an embedding section. Default: 0. */
  meaning?: number | undefined;
  /** Also wait for the vectors of the client's writes. It needs meaning. */
  vectors?: "wait" | undefined;
  /** Conditions that must all hold. A list allows several on one path. */
  filter?: Filter<S> | readonly Filter<S>[] | undefined;
  /** A geo_point field, and the place from which the distance of each hit is measured, in degrees. */
  near?: { path: PathOf<S, "exists">; lat: number; lon: number } | undefined;
  /** The greatest distance from near: metres, or a text such as "5km". */
  within?: number | string | undefined;
  /** Paths, with "-" for descending order. "_score" is relevance, and "_distance" the distance from near. */
  sort?: readonly (ExactPath<S> | `-${ExactPath<S>}` | "_score" | "_distance")[] | undefined;
  /** The ids of documents that come first. They must pass filter, but need not match q or text. */
  pin?: readonly Id[] | undefined;
  /** Names a nested list. Each document then has only those elements of the list that filter selects. */
  onlyMatching?: string | undefined;
  /** Paths whose most frequent values are counted. "attrs.*" counts the keys of a join with key and value, and adds a facet for each. */
  facets?: readonly ExactPath<S>[] | undefined;
  /** The facets that are ordered by their values, and not by their counts. */
  facetsByValue?: readonly ExactPath<S>[] | undefined;
  /** The most values of each facet. Default: 10. */
  facetSize?: number | undefined;
  /** Up to four keys by which the matches are counted. */
  groupBy?: readonly GroupKey<S>[] | undefined;
  /** The order of the groups, such as "-sum(total)". Default: "key". */
  groupSort?: GroupSort<S> | undefined;
  /** The most groups. Default: 1,000. */
  groupSize?: number | undefined;
  /** Paths whose numbers or times are summarized. With groupBy, they are summarized for each group. */
  stats?: readonly PathOf<S, "number" | "date">[] | undefined;
  /** Paths whose different values are counted. With groupBy, they are counted in each group. */
  distinct?: readonly ExactPath<S>[] | undefined;
  /** Ascending bounds by path. The documents below, between and above them are counted. */
  ranges?: { readonly [P in keyof S]?: (S[P] extends "number" | "date" | "any" ? readonly Value<S[P]>[] : never) | Inherited<P> } | undefined;
  /** The time zone of the dates in filter and ranges, and of periods, such as "Europe/Berlin". Default: that of groupBy, or UTC. */
  zone?: string | undefined;
  /** Paths of facets, stats or ranges that are counted without the conditions on themselves. */
  ignoreOwnFilter?: readonly ExactPath<S>[] | undefined;
  /** The most documents of a page. With 0, the answer has only the total and the facets. Default: 20. */
  size?: number | undefined;
  /** The number of the page, from 1. It excludes cursor. */
  page?: number | undefined;
  /** The cursor of the previous page. The words, in, boost, filter, zone, near, within, sort and pin must stay the same. */
  cursor?: string | undefined;
  /** No further page is needed, so the answer has no cursor. */
  singlePage?: boolean | undefined;
  /** Return the fragments in which q or text was found. */
  highlight?: boolean | undefined;
  /** Count beyond 10,000 matches. */
  exactTotal?: boolean | undefined;
  /** Postgres may estimate the counts of more than 10,000 matches. Facets also list the values that filter has chosen. */
  approximate?: boolean | undefined;
}

/** The order and the size of a live result. It equals the first page of that search. */
export interface LiveWindow<S> {
  /** Paths, with "-" for descending order. */
  sort: IfSearched<S, readonly (ExactPath<S> | `-${ExactPath<S>}`)[]>;
  /** The most documents, up to 1,000. When one leaves the result, the next one enters. It needs sort. */
  limit?: number | undefined;
}

type OptionalWindow<S> = LiveWindow<S> | { sort?: LiveWindow<S>["sort"] | undefined; limit?: undefined };

/** The documents that a live query follows. */
export type LiveQuery<T extends ViewTypes> =
  | { id: Id; lookup?: never; filter?: never; sort?: never; limit?: never }
  | ({ lookup: LookupValues<T["lookups"]>; id?: never; filter?: never } & OptionalWindow<T["search"]>)
  | ({ filter: IfSearched<T["search"], Filter<T["search"]> | readonly Filter<T["search"]>[]>; id?: never; lookup?: never } & OptionalWindow<T["search"]>)
  | ({ id?: never; lookup?: never; filter?: never } & LiveWindow<T["search"]>);
