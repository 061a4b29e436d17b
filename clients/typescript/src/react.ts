"use client";

import { useMemo, useSyncExternalStore } from "react";
import type { Entry } from "./envelopes.js";
import { ProblemError } from "./errors.js";
import { follow, type Source, UserChanged } from "./live.js";
import type { LiveQuery, ViewTypes } from "./queries.js";
import { View } from "./view.js";

/** The state of a live query in a component. */
export interface LiveState<D> {
  /** The result. It is empty before the first one has arrived, and after a failure. */
  readonly entries: readonly Entry<D>[];
  /** "idle" means that there is no query. With "retrying", the entries may be missing or out of date. */
  readonly status: "idle" | "loading" | "live" | "retrying" | "failed";
  /** The cause of "retrying" or "failed", such as a ProblemError with status 429. */
  readonly error: Error | undefined;
}

/**
 * Follows a live query while the component is mounted. The view and the query may be new objects at each render. With
 * null, it follows nothing. On a server, it returns "loading" and sends no request.
 */
export function useLive<T extends ViewTypes>(view: View<T>, query: LiveQuery<T> | null | undefined): LiveState<T["document"]> {
  const source = query ? View.source(view, query) : undefined;
  const store = useMemo(() => new Store<T["document"]>(source), [source?.pool, source?.target.key]);
  return useSyncExternalStore(store.subscribe, store.state, store.initial);
}

const idle: LiveState<never> = { entries: [], status: "idle", error: undefined };
const loading: LiveState<never> = { ...idle, status: "loading" };

/** Holds the state of one query for one component. Only subscribe has effects, so React may discard a store. */
class Store<D> {
  #state: LiveState<D> | undefined;

  constructor(private readonly source: Source | undefined) {}

  readonly initial = (): LiveState<D> => (this.source ? loading : idle);

  readonly state = (): LiveState<D> => this.#state ?? this.initial();

  readonly subscribe = (changed: () => void): (() => void) => {
    const { source } = this;
    if (!source) return () => undefined;
    const set = (change: Partial<LiveState<D>>) => {
      this.#state = { ...this.state(), ...change };
      changed();
    };
    let stop = start(source, set);
    // A logout ends the query with 401, and the next login starts it again.
    const unwatch = source.pool.transport.watch((byApplication) => {
      if (!byApplication || this.state().status !== "failed") return;
      stop = start(source, set);
      set(loading);
    });
    return () => {
      unwatch();
      stop();
      this.#state = undefined; // the user may change before React subscribes again
    };
  };
}

/** Follows a query, and passes each change of its state to set. It returns a function that stops this. */
function start<D>(source: Source, set: (change: Partial<LiveState<D>>) => void): () => void {
  const listener = (entries: Entry<D>[]) => {
    set({ entries });
  };
  return follow(source, listener, {
    onConnect() {
      set({ status: "live", error: undefined });
    },
    onRetry(error) {
      if (error instanceof ProblemError && error.status === 401) return; // credentials expire routinely, and a failed renewal is reported
      set(error instanceof UserChanged ? loading : { status: "retrying", error });
    },
    onError(error) {
      set({ entries: [], status: "failed", error: error instanceof Error ? error : new Error(String(error)) });
    },
  });
}
