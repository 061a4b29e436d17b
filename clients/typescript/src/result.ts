import type { Entry } from "./envelopes.js";
import { ConnectionError } from "./errors.js";

/** The documents of a live query. Changes take effect only when their batch ends. */
export class LiveResult<D> {
  /** The id of the last whole batch. With it, the daemon omits the documents that the result has already. */
  lastEventId: string | undefined;
  #documents = new Map<string, Entry<D>>();
  #shown = false;
  /** The ids of the batch's `start`. */
  #ids: Set<string> | undefined;
  /** The changes of the batch. A removal is undefined. */
  readonly #changes = new Map<string, Entry<D> | undefined>();

  /** Begins a batch that replaces the result. */
  start(ids: string[]): void {
    this.discard();
    this.#ids = new Set(ids);
  }

  put(entry: Entry<D>): void {
    this.#changes.set(entry.id, entry);
  }

  remove(id: string): void {
    this.#changes.set(id, undefined);
  }

  /** Forgets an unfinished batch. */
  discard(): void {
    this.#ids = undefined;
    this.#changes.clear();
  }

  /** Ends a batch. It returns the documents, ordered by id as text, unless the listener has them already. */
  commit(eventId: string | undefined): Entry<D>[] | undefined {
    const ids = this.#ids;
    if (ids && [...ids].some((id) => !this.#documents.has(id) && !this.#changes.has(id))) {
      this.lastEventId = undefined; // the next connection gets all documents
      throw new ConnectionError("the live query has omitted a document of its result");
    }
    let changed = !this.#shown;
    for (const id of ids ? this.#documents.keys() : []) {
      if (!ids?.has(id)) changed = this.#documents.delete(id);
    }
    for (const [id, entry] of this.#changes) {
      // A resumed stream can repeat a document. Its version cannot show that, because a repair keeps the version.
      if (ids && entry && JSON.stringify(entry.document) === JSON.stringify(this.#documents.get(id)?.document)) continue;
      if (entry) this.#documents.set(id, entry);
      if (entry ?? this.#documents.delete(id)) changed = true;
    }
    this.discard();
    this.#shown = true;
    this.lastEventId = eventId || undefined;
    return changed ? [...this.#documents.values()].sort((a, b) => (a.id < b.id ? -1 : 1)) : undefined;
  }

  /** Drops all documents. It reports whether there were any. */
  clear(): boolean {
    const had = this.#documents.size > 0;
    this.#documents = new Map();
    this.lastEventId = undefined;
    return had;
  }
}
