import type { Entry } from "./envelopes.js";
import { ConnectionError, isTemporary, type LanternistError, ProblemError } from "./errors.js";
import { onHidden, untilVisible } from "./page.js";
import type { Pool } from "./pool.js";
import type { Snapshot } from "./result.js";
import { type Notice, Subscription } from "./subscription.js";
import type { Target } from "./target.js";
import { differences, type User, userOf } from "./user.js";
import { abortable, duration, onAbort, sleep, Watchdog } from "./wait.js";

/**
 * Gets the whole result: in the daemon's order with sort, and otherwise ordered by id as text. The list is new
 * each time. An unchanged entry stays the same object, which equal queries share.
 */
export type LiveListener<D> = (documents: Entry<D>[]) => void;

/** The options of a live query. */
export interface LiveOptions {
  /** Stops the query, as the returned function does. */
  signal?: AbortSignal | undefined;
  /** Is called once if the query ends for good, also because the listener has thrown. Default: console.error. */
  onError?: ((error: unknown) => void) | undefined;
  /** Is called after a lost connection, a 429 or a 5xx. The result may be out of date until onConnect is called. */
  onRetry?: ((error: LanternistError, delayMs: number) => void) | undefined;
  /** Is called when the result is current: at first, after onRetry, and when a hidden tab has resumed. */
  onConnect?: (() => void) | undefined;
  /** The client reconnects after this long without a byte. The daemon sends one every 15 seconds. Default: 45,000. */
  silenceMs?: number | undefined;
}

/** A live query of one client. */
export interface Source {
  pool: Pool;
  view: string;
  target: Target;
  /** Applies if the client does not set hiddenMs. Without both, the query never pauses. */
  hiddenDefaultMs?: number;
  /** Turns the client's xid: tokens into positions. */
  resolve: (signal: AbortSignal) => Promise<void>;
}

/** What a listener shows. A query that takes this over from a stopped one clears those entries if the user changes. */
export interface Shown {
  /** The entries that the listener has. */
  entries?: Snapshot["entries"];
  /** The user of the result and of the present connection. */
  user?: User | undefined;
}

const silenceDefaultMs = 45_000;
/** The first delay, and the least time between two connections that end with 401. */
const delayFirstMs = 1000;
const backoffMaxMs = 30_000;
/** The most that `retry:` and Retry-After can delay a connection. */
const delayMaxMs = 60_000;
/** The least delay, which prevents a busy loop. */
const delayMinMs = 10;

/** Runs a live query until it fails for good, or until the returned function is called. */
export function follow<D>(source: Source, listener: LiveListener<D>, options: LiveOptions, shown: Shown = {}): () => void {
  const stopped = new AbortController();
  const follower = new Follower(source, listener, options, stopped.signal, shown);
  const stop = () => {
    stopped.abort();
  };
  if (options.signal?.aborted) return stop;
  source.pool.followers++;
  void follower
    .run()
    .finally(() => source.pool.followers--)
    .finally(onAbort(options.signal, stop))
    .catch((error: unknown) => {
      if (stopped.signal.aborted) return;
      if (options.onError) options.onError(error);
      else console.error("Lanternist: a live query has ended:", error);
    });
  return stop;
}

/** Carries an exception of a callback past the code that reconnects. */
class CallbackError extends Error {}

/** Ends a connection whose user may no longer be that of the token function. */
export class UserChanged extends ConnectionError {}

/** Serves one listener. It gets the credential, checks the user, and subscribes again after a failure. */
class Follower<D> {
  /** The result from which the next subscription resumes. */
  #snapshot: Snapshot | undefined;
  readonly #silenceMs: number;
  #retryMs = delayFirstMs;
  /** The number of connections that have ended since the last whole batch. */
  #failures = 0;
  /** The last failure, from a 401 until the daemon accepts a credential. */
  #refusal: LanternistError | undefined;
  /** The present subscription has delivered a batch, and no problem since. */
  #connected = false;
  /** The credential of the last subscription. */
  #credential: string | undefined;

  constructor(
    private readonly source: Source,
    private readonly listener: LiveListener<D>,
    private readonly options: LiveOptions,
    private readonly stopped: AbortSignal,
    private readonly shown: Shown,
  ) {
    this.#silenceMs = duration("silenceMs", options.silenceMs ?? silenceDefaultMs, 1);
  }

  async run(): Promise<never> {
    await Promise.resolve(); // lets follow connect the caller's signal first
    for (;;) {
      const began = Date.now();
      const ended = new AbortController();
      const end = (reason?: unknown): void => {
        ended.abort(reason);
      };
      const unlink = onAbort(this.stopped, end);
      void this.#watchUser(ended.signal).catch(end);
      const error = await this.#followUser(ended.signal).catch((thrown: unknown) => thrown);
      unlink();
      end();
      this.stopped.throwIfAborted();
      if (!(error instanceof UserChanged)) throw error;
      this.shown.user = undefined;
      this.#refusal = undefined;
      this.#clear();
      const delayMs = restOfFirstDelay(began);
      this.stopped.throwIfAborted();
      this.options.onRetry?.(error, delayMs);
      await sleep(delayMs, this.stopped);
    }
  }

  /**
   * Checks the user at first, and whenever the transport announces a change. The check runs here, and not in the watcher,
   * because a server's token function may depend on the asynchronous context.
   */
  async #watchUser(ended: AbortSignal): Promise<never> {
    let wake: () => void;
    const next = (): Promise<void> => new Promise((resolve) => (wake = resolve));
    let announced = next();
    const unwatch = this.source.pool.transport.watch(() => {
      wake();
    });
    onAbort(ended, unwatch);
    for (;;) {
      await this.#checkUser(ended);
      await abortable(announced, ended);
      announced = next();
    }
  }

  /** Rejects with UserChanged unless the token function confirms the user. Some functions throw after a logout. */
  async #checkUser(ended: AbortSignal): Promise<void> {
    if (!this.shown.user) return;
    const left = await this.source.pool.transport.hasLeft(this.shown.user, ended).catch((cause: unknown) => {
      ended.throwIfAborted();
      throw new UserChanged("the token function has failed", { cause });
    });
    if (left) throw new UserChanged("the user of the credential has changed");
  }

  /** Follows the query until it ends or its user changes. It may pause while the tab is hidden. */
  async #followUser(signal: AbortSignal): Promise<never> {
    for (;;) {
      const paused = new AbortController();
      const pause = () => {
        paused.abort();
      };
      const unlink = onAbort(signal, pause);
      const unwatch = onHidden(this.source.pool.settings.hiddenMs ?? this.source.hiddenDefaultMs ?? false, pause);
      const error = await this.#reconnect(paused.signal).catch((thrown: unknown) => thrown);
      unlink();
      unwatch();
      signal.throwIfAborted();
      if (!paused.signal.aborted) throw error;
      await untilVisible(signal);
      this.#refusal = undefined; // its renewal may have expired meanwhile
    }
  }

  /** Connects again and again, until the query ends or the signal aborts. */
  async #reconnect(signal: AbortSignal): Promise<never> {
    for (;;) {
      const began = Date.now();
      const error = await this.#connect(signal).catch((thrown: unknown) => thrown);
      signal.throwIfAborted();
      if (error instanceof UserChanged) throw error;
      if (error instanceof CallbackError) throw error.cause;
      const renews = error instanceof ProblemError && error.status === 401 && !this.#refusal && (this.#connected || this.source.pool.transport.renewable);
      if (!renews && !isTemporary(error)) {
        this.#clear();
        throw error;
      }
      if (this.#refusal) this.#clear(); // the new credential has not worked, so access has ended for now
      if (renews || this.#refusal) this.#refusal = error;
      if (renews && !this.#connected) continue;
      const delayMs = renews ? restOfFirstDelay(began) : this.#delayMs(error);
      signal.throwIfAborted();
      this.#reportRetry(error, delayMs);
      await sleep(delayMs, signal);
    }
  }

  #reportRetry(error: LanternistError, delayMs: number): void {
    if (this.options.onRetry) this.options.onRetry(error, delayMs);
    else if (error instanceof ProblemError && error.status === 429) console.warn("Lanternist: a live query has reached a limit:", error);
  }

  #clear(): void {
    this.#snapshot = undefined;
    if (this.shown.entries) this.#show([]);
  }

  /** Calls the listener, unless it has these entries already. */
  #show(entries: Snapshot["entries"]): void {
    const shown = this.shown.entries;
    this.shown.entries = entries;
    if (shown?.length !== entries.length || entries.some((entry, i) => entry !== shown[i])) this.listener([...entries] as Entry<D>[]);
  }

  /** The first delay is the daemon's `retry:`, which differs between clients. Further ones double, with jitter. */
  #delayMs(error: unknown): number {
    const failures = this.#failures++;
    const backoffMs = failures === 0 ? 0 : Math.min(backoffMaxMs, delayFirstMs * 2 ** failures) * this.source.pool.jitter;
    const askedMs = error instanceof ProblemError ? (error.retryAfterMs ?? 0) : 0;
    return Math.round(Math.min(delayMaxMs, Math.max(delayMinMs, this.#retryMs, backoffMs, askedMs)));
  }

  /** Reads one subscription, and rejects with the reason of its end. */
  async #connect(signal: AbortSignal): Promise<never> {
    const ended = new AbortController();
    const unlink = onAbort(signal, () => {
      ended.abort();
    });
    const watchdog = new Watchdog(ended);
    this.#connected = false;
    try {
      watchdog.start(this.#silenceMs);
      const subscription = await this.#subscribe(ended.signal);
      for (;;) {
        watchdog.stop(); // the connection has its own
        const notices = await subscription.take(ended.signal);
        watchdog.start(this.#silenceMs);
        this.#retryMs = subscription.retryMs ?? this.#retryMs;
        if (notices.some((notice) => "snapshot" in notice)) await this.#checkUser(ended.signal);
        for (const notice of notices) {
          ended.signal.throwIfAborted(); // the listener may have stopped the query
          this.#handle(notice);
        }
      }
    } finally {
      unlink();
      ended.abort();
    }
  }

  /** Returns a subscription that lasts until the signal aborts. */
  async #subscribe(ended: AbortSignal): Promise<Subscription> {
    const { pool, target, resolve } = this.source;
    await resolve(ended);
    const credential = await (this.#refusal ? pool.transport.renew(this.#refusal, this.#credential, ended) : pool.transport.credential(ended));
    const subscription = new Subscription(credential, this.#silenceMs);
    ended.throwIfAborted();
    const user = userOf(credential);
    callBack(() => {
      if (this.shown.user && differences(this.shown.user, user).length > 0) this.#clear();
    });
    this.shown.user = user;
    this.#credential = credential;
    onAbort(ended, pool.join(target, subscription, this.#snapshot));
    return subscription;
  }

  #handle(notice: Notice): void {
    if ("end" in notice) throw notice.end;
    const first = !this.#connected;
    this.#connected = "snapshot" in notice;
    this.#refusal = undefined;
    callBack(() => {
      if ("problem" in notice) {
        this.#reportRetry(notice.problem, this.#retryMs);
        return;
      }
      this.#failures = 0;
      this.#snapshot = notice.snapshot;
      this.#show(notice.snapshot.entries);
      if (first && !this.stopped.aborted) this.options.onConnect?.();
    });
  }
}

/** Runs code that calls the application. Its exception ends the query. */
function callBack(work: () => void): void {
  try {
    work();
  } catch (cause) {
    throw new CallbackError("a callback has failed", { cause });
  }
}

/** Returns the wait that keeps two connections delayFirstMs apart. */
function restOfFirstDelay(began: number): number {
  return Math.min(delayFirstMs, Math.max(0, began + delayFirstMs - Date.now()));
}
