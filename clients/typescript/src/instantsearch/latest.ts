/** The search that is under way in a slot. */
interface Running<T> {
  work: AbortController;
  /** The answer of the search that has superseded it. */
  next?: Promise<T>;
}

/** Cancels a search when a later one begins in the same slot. Both then get the later answer. */
export class Latest<T> {
  readonly #slots = new Map<string | symbol, Running<T>>();

  run(slot: string | symbol, search: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const earlier = this.#slots.get(slot);
    const running: Running<T> = { work: new AbortController() };
    this.#slots.set(slot, running);
    const answer = this.#finish(slot, running, search);
    if (earlier) {
      earlier.next = answer;
      earlier.work.abort();
    }
    return answer;
  }

  async #finish(slot: string | symbol, running: Running<T>, search: (signal: AbortSignal) => Promise<T>): Promise<T> {
    try {
      const value = await search(running.work.signal);
      if (!running.next) return value;
    } catch (error) {
      if (!running.next) throw error;
    } finally {
      if (this.#slots.get(slot) === running) this.#slots.delete(slot);
    }
    return running.next;
  }
}
