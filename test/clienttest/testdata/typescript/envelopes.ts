// Compares the client's envelopes with those of the daemon's OpenAPI document. It is only compiled.
import type * as client from "@lanternist/client";
import type * as daemon from "./openapi.js";

// Form is a type in the terms of OpenAPI, where documents and their values are unknown, and strings of digits are numbers.
type Form<T> = [string | number] extends [T]
  ? "unknown"
  : [T] extends [client.Offset | `${number}`]
    ? number
    : [T] extends [(infer E)[]]
      ? Form<E>[]
      : [T] extends [object]
        ? { [K in keyof T]-?: { optional: Partial<Pick<T, K>> extends Pick<T, K> ? true : false; form: Form<Exclude<T[K], undefined>> } }
        : T;

type Same<A, B> = [Form<A>, Form<B>] extends [Form<B>, Form<A>] ? true : false;

export const lookup: Same<client.LookupPage<unknown>, daemon.LookupPage> = true;
export const synced: Same<client.Synced<unknown>, daemon.Synced> = true;
export const search: Same<client.SearchPage<unknown>, daemon.SearchPage> = true;
export const history: Same<client.HistoryPage<unknown>, daemon.HistoryPage> = true;
// The further members of problems belong to streams and locks.
export const problem: Same<client.Problem, Pick<daemon.Problem, keyof client.Problem>> = true;

// The comparison finds a further member, an optional one, and another type.
export const further: Same<{ a: { b: string }[] }, { a: { b: string; c?: string }[] }> = false;
export const optional: Same<{ a: string }, { a?: string }> = false;
export const other: Same<{ a?: string[] }, { a?: number[] }> = false;
