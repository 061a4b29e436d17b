import type { ProblemError } from "./errors.js";
import type { Snapshot } from "./result.js";
import { abortable } from "./wait.js";

/** A new result, a problem after which the daemon opens the query again, or the end of the subscription. */
export type Notice = { snapshot: Snapshot } | { problem: ProblemError } | { end: unknown };

/** The queue from a feed to one follower. The follower reads it in its own asynchronous context. */
export class Subscription {
  /** The daemon's last `retry:`. The connection sets it. */
  retryMs: number | undefined;
  readonly #notices: Notice[] = [];
  #wake: (() => void) | undefined;

  constructor(
    readonly credential: string | undefined,
    readonly silenceMs: number,
  ) {}

  push(notice: Notice): void {
    this.#notices.push(notice);
    this.#wake?.();
  }

  /** Waits for a notice, and returns all that have arrived. */
  async take(signal: AbortSignal): Promise<Notice[]> {
    if (this.#notices.length === 0) await abortable(new Promise<void>((resolve) => (this.#wake = resolve)), signal);
    return this.#notices.splice(0);
  }
}
