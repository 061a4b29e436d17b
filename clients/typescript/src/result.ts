import type { Entry } from "./envelopes.js";
import { ConnectionError } from "./errors.js";
import { isObject } from "./json.js";
import { dataOf, type ServerEvent } from "./sse.js";

/** The result of a live query after a whole batch. */
export interface Snapshot {
  readonly entries: readonly Entry<unknown>[];
  readonly position: string;
  /** With this id, the daemon omits the documents that the snapshot has already. */
  eventId: string | undefined;
}

/** Builds snapshots from events. Changes take effect only when their batch ends. */
export class LiveResult {
  /** The ids of the batch's `start` or `order`. */
  #ids: string[] | undefined;
  /** The batch began with `start`. */
  #started = false;
  /** The changes of the batch. A removal is undefined. */
  readonly #changes = new Map<string, Entry<unknown> | undefined>();

  /** An ordered result keeps the daemon's order. Any other is ordered by id as text. */
  constructor(
    private readonly ordered: boolean,
    public snapshot: Snapshot | undefined,
  ) {}

  /** Returns a snapshot if the event ends a batch. It ignores unknown events, which later daemons may send. */
  apply(event: ServerEvent): Snapshot | undefined {
    switch (event.type) {
      case "start":
        this.discard();
        this.#started = true;
        this.#ids = idsOf(event);
        break;
      case "order":
        this.#ids = idsOf(event);
        break;
      case "put": {
        const entry = dataOf(event, (data) => typeof data.id === "string" && isObject(data.document)) as unknown as Entry<unknown>;
        this.#changes.set(entry.id, entry);
        break;
      }
      case "remove":
        this.#changes.set(dataOf(event, (data) => typeof data.id === "string").id as string, undefined);
        break;
      case "current": {
        const position = dataOf(event, (data) => typeof data.position === "string").position as string;
        this.snapshot = { entries: this.#entries(), position, eventId: event.id || undefined };
        this.discard();
        return this.snapshot;
      }
    }
    return undefined;
  }

  /** Forgets an unfinished batch. */
  discard(): void {
    this.#ids = undefined;
    this.#started = false;
    this.#changes.clear();
  }

  /** Returns the entries after the batch. */
  #entries(): Entry<unknown>[] {
    const documents = new Map(this.snapshot?.entries.map((entry) => [entry.id, entry]));
    for (const [id, entry] of this.#changes) {
      if (!entry) documents.delete(id);
      // A resumed stream can repeat a document. Its version cannot show that, because a repair keeps the version.
      else if (!this.#started || JSON.stringify(entry.document) !== JSON.stringify(documents.get(id)?.document)) documents.set(id, entry);
    }
    const ids = this.#ids ?? [...documents.keys()];
    if (ids.some((id) => !documents.has(id) && !this.#changes.has(id))) {
      if (this.snapshot) this.snapshot.eventId = undefined; // the next connection gets all documents
      throw new ConnectionError("the live query has omitted a document of its result");
    }
    return (this.ordered ? ids : ids.sort()).flatMap((id) => documents.get(id) ?? []);
  }
}

function idsOf(event: ServerEvent): string[] {
  return dataOf(event, (data) => Array.isArray(data.ids)).ids as string[];
}
