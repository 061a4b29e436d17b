import { ConnectionError } from "./errors.js";

/** The longest delay of setTimeout. */
const timerMax = 2 ** 31 - 1;

/** Returns an option that is a duration, after checking it. */
export function duration<T extends number | undefined>(name: string, ms: T, least = 0): T {
  if (ms !== undefined && !(Number.isFinite(ms) && ms >= least && ms <= timerMax)) {
    throw new RangeError(`${name} is ${String(ms)}; want milliseconds from ${least} to ${timerMax}`);
  }
  return ms;
}

/** Calls a function when a signal aborts, or at once if it has. It returns a function that cancels this. */
export function onAbort(signal: AbortSignal | undefined, aborted: () => void): () => void {
  if (signal?.aborted) aborted();
  else signal?.addEventListener("abort", aborted, { once: true });
  return () => signal?.removeEventListener("abort", aborted);
}

/** Waits for a promise, but rejects with the signal's reason as soon as that aborts. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = onAbort(signal, () => {
      reject(signal?.reason as Error);
    });
    promise.finally(cancel).then(resolve, reject);
  });
}

/** Waits for some milliseconds, or until the signal aborts. */
export async function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    await abortable(new Promise((resolve) => (timer = setTimeout(resolve, ms))), signal);
  } finally {
    clearTimeout(timer);
  }
}

/** Aborts the work of a live query when it makes no progress. */
export class Watchdog {
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly work: AbortController) {
    onAbort(work.signal, () => {
      this.stop();
    });
  }

  /** Gives the work this long from now. It throws if the work was aborted. */
  start(ms: number): void {
    this.work.signal.throwIfAborted();
    this.stop();
    this.#timer = setTimeout(() => {
      this.work.abort(new ConnectionError(`the live query has been silent for ${ms} ms`));
    }, ms);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }
}
