"use client";

import { useMemo, useSyncExternalStore } from "react";
import type { Entry } from "./envelopes.js";
import { ProblemError } from "./errors.js";
import { follow, type LiveOptions, type Shown, type Source, UserChanged } from "./live.js";
import type { LiveQuery, ViewTypes } from "./queries.js";
import { View } from "./view.js";

/** The state of a live query in a component. */
export interface LiveState<D> {
  /** The result. It is empty after a failure, and before the first one has arrived unless keepPrevious is set. */
  readonly entries: readonly Entry<D>[];
  /** "idle" means that there is no query. With "retrying", the entries may be missing or out of date. */
  readonly status: "idle" | "loading" | "live" | "retrying" | "failed";
  /** The cause of "retrying" or "failed", such as a ProblemError with status 429. */
  readonly error: Error | undefined;
}

/** The options of useLive. */
export interface UseLiveOptions {
  /** Keeps the entries while a changed query of the same view and user loads. Default: false. */
  keepPrevious?: boolean | undefined;
}

/**
 * Follows a live query while the component is mounted. The view and the query may be new objects at each render. With
 * null, it follows nothing. On a server, it returns "loading" and sends no request.
 */
export function useLive<T extends ViewTypes>(view: View<T>, query: LiveQuery<T> | null | undefined, options: UseLiveOptions = {}): LiveState<T["document"]> {
  const source = query ? View.source(view, query) : undefined;
  const keeps = source !== undefined && options.keepPrevious === true;
  const previous = useMemo(() => (keeps ? new Previous<T["document"]>() : undefined), [keeps, source?.pool, source?.view]);
  const store = useMemo(() => new Store(source, previous), [source?.pool, source?.target.key, previous]);
  return useSyncExternalStore(store.subscribe, store.state, store.initial);
}

/** A hidden tab shows no component, so its queries release their connection. */
const hiddenDefaultMs = 10_000;

const idle: LiveState<never> = { entries: [], status: "idle", error: undefined };
const loading: LiveState<never> = { ...idle, status: "loading" };

/** Passes the entries and their user from one query of a component to the next. */
class Previous<D> {
  /** The state in which the next query begins. */
  state: LiveState<D> = loading;
  shown: Shown = {};
  #holders = 0;

  /** Keeps the entries until the returned function is called and no query follows. Nothing then watches their user. */
  hold(): () => void {
    this.#holders++;
    return () => {
      queueMicrotask(() => {
        if (--this.#holders > 0) return;
        this.state = loading;
        this.shown = {};
      });
    };
  }
}

/** Holds the state of one query for one component. Only subscribe has effects, so React may discard a store. */
class Store<D> {
  #state: LiveState<D> | undefined;

  constructor(
    private readonly source: Source | undefined,
    private readonly previous: Previous<D> | undefined,
  ) {}

  readonly initial = (): LiveState<D> => (this.source ? loading : idle);

  readonly state = (): LiveState<D> => this.#state ?? this.previous?.state ?? this.initial();

  readonly subscribe = (changed: () => void): (() => void) => {
    const { source, previous } = this;
    if (!source) return () => undefined;
    const set = (change: Partial<LiveState<D>>) => {
      this.#state = { ...this.state(), ...change };
      if (previous) previous.state = { ...loading, entries: this.#state.entries };
      changed();
    };
    const release = previous?.hold();
    let stop = start(source, set, previous?.shown);
    // A logout ends the query with 401, and the next login starts it again.
    const unwatch = source.pool.transport.watch((byApplication) => {
      if (!byApplication || this.state().status !== "failed") return;
      if (previous) previous.shown = {};
      stop = start(source, set, previous?.shown);
      set(loading);
    });
    return () => {
      unwatch();
      stop();
      release?.();
      this.#state = undefined; // the user may change before React subscribes again
    };
  };
}

/** Follows a query, and passes each change of its state to set. It returns a function that stops this. */
function start<D>(source: Source, set: (change: Partial<LiveState<D>>) => void, shown: Shown | undefined): () => void {
  const listener = (entries: Entry<D>[]) => {
    set({ entries });
  };
  const options: LiveOptions = {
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
  };
  return follow({ ...source, hiddenDefaultMs }, listener, options, shown);
}
