import type { Entry } from "./envelopes.js";
import { ConnectionError, type LanternistError, parseProblem, ProblemError } from "./errors.js";
import { isObject, parseJson } from "./json.js";
import { LiveResult } from "./result.js";
import { EventParser, type ServerEvent } from "./sse.js";
import type { Tokens } from "./tokens.js";
import { type Call, guarded, type Transport } from "./transport.js";
import { differences, type User } from "./user.js";
import { abortable, duration, onAbort, sleep } from "./wait.js";

/** Gets the whole result, ordered by id as text. The list is new each time, and an unchanged entry stays the same object. */
export type LiveListener<D> = (documents: Entry<D>[]) => void;

/** The options of a live query. */
export interface LiveOptions {
  /** Stops the query, as the returned function does. */
  signal?: AbortSignal | undefined;
  /** Is called once if the query ends for good, also because the listener has thrown. Default: console.error. */
  onError?: ((error: unknown) => void) | undefined;
  /** Is called when the connection is lost. The result may be out of date until onConnect is called. */
  onRetry?: ((error: LanternistError, delayMs: number) => void) | undefined;
  /** Is called when a connection has delivered its first batch. */
  onConnect?: (() => void) | undefined;
  /** The client reconnects after this long without a byte. The daemon sends one every 15 seconds. Default: 45,000. */
  silenceMs?: number | undefined;
}

type Open = (stream: NonNullable<Call["stream"]>, signal: AbortSignal) => Promise<Response>;

const silenceDefaultMs = 45_000;
/** The first delay, and the least time between two connections that end with 401. */
const delayFirstMs = 1000;
const backoffMaxMs = 30_000;
/** The most that `retry:` and Retry-After can delay a connection. */
const delayMaxMs = 60_000;
/** The least delay, which prevents a busy loop. */
const delayMinMs = 10;

/** Runs a live query until it fails for good, or until the returned function is called. */
export function follow<D>(open: Open, transport: Transport, tokens: Tokens, listener: LiveListener<D>, options: LiveOptions): () => void {
  const stopped = new AbortController();
  const follower = new Follower(open, transport, tokens, listener, options, stopped.signal);
  const stop = () => {
    stopped.abort();
  };
  void follower
    .run()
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
class UserChanged extends ConnectionError {}

class Follower<D> {
  readonly #result = new LiveResult<D>();
  readonly #silenceMs: number;
  #retryMs = delayFirstMs;
  /** The number of connections that have ended since the last whole batch. */
  #failures = 0;
  /** A stream has ended with 401, and no batch has arrived since. */
  #expired = false;
  /** A 401 in the present stream leads to a new credential. That is not so if the previous 401 led to no batch. */
  #mayRenew = false;
  /** The present connection has delivered a batch. */
  #connected = false;
  /** The user of the result and of the present connection. */
  #user: User | undefined;

  constructor(
    private readonly open: Open,
    private readonly transport: Transport,
    private readonly tokens: Tokens,
    private readonly listener: LiveListener<D>,
    private readonly options: LiveOptions,
    private readonly stopped: AbortSignal,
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
      this.#user = undefined;
      this.#expired = false;
      this.#clear();
      const delayMs = restOfFirstDelay(began);
      this.stopped.throwIfAborted();
      this.options.onRetry?.(error, delayMs);
      await sleep(delayMs, this.stopped);
    }
  }

  /**
   * Checks the user whenever the transport announces a change. The check runs here, and not in the watcher, because a
   * server's token function may depend on the asynchronous context.
   */
  async #watchUser(ended: AbortSignal): Promise<never> {
    let wake: () => void;
    const next = (): Promise<void> => new Promise((resolve) => (wake = resolve));
    let announced = next();
    const unwatch = this.transport.watch(() => {
      wake();
    });
    onAbort(ended, unwatch);
    for (;;) {
      await abortable(announced, ended);
      announced = next();
      await this.#checkUser(ended);
    }
  }

  /** Rejects with UserChanged unless the token function confirms the user. Some functions throw after a logout. */
  async #checkUser(ended: AbortSignal): Promise<void> {
    if (!this.#user) return;
    const left = await this.transport.hasLeft(this.#user, ended).catch((cause: unknown) => {
      ended.throwIfAborted();
      throw new UserChanged("the token function has failed", { cause });
    });
    if (left) throw new UserChanged("the user of the credential has changed");
  }

  /** Records the user of a new connection, and returns its Last-Event-ID. */
  #resume(user: User): string | undefined {
    try {
      if (this.#user && differences(this.#user, user).length > 0) this.#clear();
    } catch (cause) {
      throw new CallbackError("a callback has failed", { cause });
    }
    this.#user = user;
    return this.#result.lastEventId;
  }

  /** Connects again and again, until the query ends or its user changes. */
  async #followUser(signal: AbortSignal): Promise<never> {
    for (;;) {
      const began = Date.now();
      const error = await this.#connect(signal).catch((thrown: unknown) => thrown);
      signal.throwIfAborted();
      if (error instanceof UserChanged) throw error;
      if (error instanceof CallbackError) throw error.cause;
      const renews = error instanceof ProblemError && error.status === 401 && this.#mayRenew;
      if (!renews && !isTemporary(error)) {
        this.#clear();
        throw error;
      }
      if (this.#expired) this.#clear(); // the new credential has not worked, so access has ended for now
      this.#expired ||= renews;
      const delayMs = renews ? restOfFirstDelay(began) : this.#delayMs(error);
      signal.throwIfAborted();
      this.options.onRetry?.(error, delayMs);
      await sleep(delayMs, signal);
    }
  }

  #clear(): void {
    if (this.#result.clear()) this.listener([]);
  }

  /** The first delay is the daemon's `retry:`, which differs between clients. Further ones double, with jitter. */
  #delayMs(error: unknown): number {
    const failures = this.#failures++;
    const backoffMs = failures === 0 ? 0 : Math.min(backoffMaxMs, delayFirstMs * 2 ** failures) * (0.5 + Math.random() / 2);
    const askedMs = error instanceof ProblemError ? (error.retryAfterMs ?? 0) : 0;
    return Math.round(Math.min(delayMaxMs, Math.max(delayMinMs, this.#retryMs, backoffMs, askedMs)));
  }

  /** Reads one connection, and rejects with the reason of its end. */
  async #connect(signal: AbortSignal): Promise<never> {
    const ended = new AbortController();
    const unlink = onAbort(signal, () => {
      ended.abort();
    });
    let timer: ReturnType<typeof setTimeout> | undefined;
    const heard = () => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        ended.abort(new ConnectionError(`the live query has been silent for ${this.#silenceMs} ms`));
      }, this.#silenceMs);
    };
    this.#connected = false;
    this.#mayRenew = false;
    this.#result.discard();
    try {
      heard();
      const response = await this.open({ resume: (user) => this.#resume(user), refresh: this.#expired }, ended.signal);
      this.#mayRenew = !this.#expired;
      return await this.#read(response, ended.signal, heard);
    } finally {
      clearTimeout(timer);
      unlink();
      ended.abort(); // closes the connection
    }
  }

  async #read(response: Response, ended: AbortSignal, heard: () => void): Promise<never> {
    if (!response.body || !response.headers.get("Content-Type")?.startsWith("text/event-stream")) {
      throw new ConnectionError("the answer is not a stream of events");
    }
    const reader = response.body.getReader();
    const parser = new EventParser();
    for (;;) {
      heard();
      const chunk = await guarded("read the live query", ended, () => reader.read());
      if (chunk.done) throw new ConnectionError("the daemon has closed the live query");
      const events = parser.push(chunk.value);
      this.#retryMs = parser.retryMs ?? this.#retryMs;
      if (events.some((event) => event.type === "current")) await this.#checkUser(ended);
      for (const event of events) {
        ended.throwIfAborted(); // the listener may have stopped the query
        this.#apply(event);
      }
    }
  }

  /** It ignores unknown events, which later versions of the daemon may send. */
  #apply(event: ServerEvent): void {
    switch (event.type) {
      case "start":
        this.#result.start(dataOf(event, (data) => Array.isArray(data.ids)).ids as string[]);
        break;
      case "put":
        this.#result.put(dataOf(event, (data) => typeof data.id === "string" && isObject(data.document)) as unknown as Entry<D>);
        break;
      case "remove":
        this.#result.remove(dataOf(event, (data) => typeof data.id === "string").id as string);
        break;
      case "current":
        this.#commit(event.id, dataOf(event, (data) => typeof data.position === "string").position as string);
        break;
      case "problem": {
        const problem = parseProblem(event.data);
        throw new ProblemError(problem.status ?? 500, problem);
      }
    }
  }

  #commit(eventId: string | undefined, position: string): void {
    const documents = this.#result.commit(eventId);
    const first = !this.#connected;
    this.tokens.saw(position);
    this.#connected = true;
    this.#mayRenew = true;
    this.#expired = false;
    this.#failures = 0;
    try {
      if (documents) this.listener(documents);
      if (first && !this.stopped.aborted) this.options.onConnect?.();
    } catch (cause) {
      throw new CallbackError("a callback has failed", { cause });
    }
  }
}

/** Returns the wait that keeps two connections delayFirstMs apart. */
function restOfFirstDelay(began: number): number {
  return Math.min(delayFirstMs, Math.max(0, began + delayFirstMs - Date.now()));
}

function dataOf(event: ServerEvent, isValid: (data: Record<string, unknown>) => boolean): Record<string, unknown> {
  let data: unknown;
  try {
    data = parseJson(event.data);
  } catch (cause) {
    throw new ConnectionError(`the event ${event.type} is not JSON`, { cause });
  }
  if (!isObject(data) || !isValid(data)) throw new ConnectionError(`the event ${event.type} lacks a member`);
  return data;
}

/** Reports whether another connection can succeed. */
function isTemporary(error: unknown): error is LanternistError {
  if (!(error instanceof ProblemError)) return error instanceof ConnectionError;
  return error.status === 408 || error.status === 429 || (error.status >= 500 && error.status !== 501);
}
