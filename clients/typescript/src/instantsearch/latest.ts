/** The end of a search: its answer, or the end of the search that has superseded it. */
export type Outcome<T> = { value: T } | { next: Promise<Outcome<T>> };

/** The searches for one subject that are under way in a slot. */
interface Running<T> {
  subject: string;
  work: AbortController;
  count: number;
  next?: Promise<Outcome<T>>;
}

/** Cancels searches that a later one has superseded. */
export class Latest<T> {
  readonly #slots = new Map<string | symbol, Running<T>>();

  /** Runs a search, and cancels those in the same slot that have another subject. */
  run(slot: string | symbol, subject: string, search: (signal: AbortSignal) => Promise<T>): Promise<Outcome<T>> {
    const earlier = this.#slots.get(slot);
    const running = earlier?.subject === subject ? earlier : { subject, work: new AbortController(), count: 0 };
    this.#slots.set(slot, running);
    const outcome = this.#finish(slot, running, search);
    if (earlier && earlier !== running) {
      earlier.next = outcome;
      earlier.work.abort();
    }
    return outcome;
  }

  /** Returns the answer of a search, or of the last one that has superseded it. */
  async newest(outcome: Outcome<T>): Promise<T> {
    return "value" in outcome ? outcome.value : this.newest(await outcome.next);
  }

  async #finish(slot: string | symbol, running: Running<T>, search: (signal: AbortSignal) => Promise<T>): Promise<Outcome<T>> {
    running.count++;
    try {
      const value = await search(running.work.signal);
      return running.next ? { next: running.next } : { value };
    } catch (error) {
      if (running.next) return { next: running.next };
      throw error;
    } finally {
      if (--running.count === 0 && this.#slots.get(slot) === running) this.#slots.delete(slot);
    }
  }
}
