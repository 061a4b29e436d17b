import { ConnectionError, isOutdated, parseProblem, ProblemError } from "./errors.js";
import { isObject, parseJson } from "./json.js";
import { type Query, queryText } from "./url.js";
import { callerOf, differences, type User, userOf } from "./user.js";
import { abortable, sleep } from "./wait.js";

/**
 * Returns a key or a JWT, or nothing if the user has none. The client calls it before each request and each batch
 * of a live query. `refresh` is true after a 401: the function must then not return a cached credential.
 */
export type TokenSource = (reason: { refresh: boolean }) => string | null | undefined | Promise<string | null | undefined>;

/** One request. It is a POST if it has a body. */
export interface Call {
  path: string;
  query?: Query;
  body?: unknown;
  signal: AbortSignal | undefined;
  /** Resumes a stream. */
  lastEventId?: string | undefined;
}

/** The body of an answer, with the position that it reflects. */
export interface Answer<T> {
  body: T;
  position: string | undefined;
  outdated: boolean;
}

/** The shortest wait before a repetition. It bounds the attempts if Retry-After is 0. */
const retryDelayMinMs = 100;

/** Sends requests with a credential. It repeats them after a 401, and as Retry-After asks. */
export class Transport {
  readonly #url: string;
  readonly #token: string | TokenSource | undefined;
  readonly #fetch: typeof fetch;
  readonly #retryMs: number;
  /** The refreshes that are under way, by caller. */
  readonly #refreshing = new Map<string | undefined, Promise<string | undefined>>();
  readonly #renewals = new WeakMap<Error, Promise<string | undefined>>();
  readonly #watchers = new Set<(byApplication: boolean) => void>();
  /** The user of the last request that was sent while a live query ran. */
  #lastUser = userOf(undefined);

  constructor(url: string, token: string | TokenSource | undefined, send: typeof fetch, retryMs: number) {
    this.#url = url;
    this.#token = token;
    this.#fetch = send;
    this.#retryMs = retryMs;
  }

  /** Returns the answer of a request, whose body is a JSON object. */
  async json<T>(call: Call): Promise<Answer<T>> {
    const response = await this.#send(call);
    const text = await guarded("read the answer", call.signal, () => response.text());
    const body = await guarded("the answer is not JSON", call.signal, () => parseJson(text));
    if (!isObject(body)) throw new ConnectionError("the answer is not a JSON object");
    return { body: body as T, position: response.headers.get("Lanternist-Position") ?? undefined, outdated: isOutdated(response.headers) };
  }

  /** Whether the credential comes from a function, which can replace it. */
  get renewable(): boolean {
    return typeof this.#token === "function";
  }

  /** Opens a stream of server-sent events. It makes one attempt, because a live query has its own backoff. */
  async stream(call: Call, credential: string | undefined): Promise<ReadableStreamDefaultReader<Uint8Array>> {
    const response = await this.#sendOnce(call, credential, true);
    if (!response.ok) throw await problemOf(response, call.signal);
    if (!response.body || !response.headers.get("Content-Type")?.startsWith("text/event-stream")) {
      throw new ConnectionError("the answer is not a stream of events");
    }
    return response.body.getReader();
  }

  /** Returns a new credential after a failure. The queries of a connection get the same error, and so share one refresh. */
  renew(failure: Error, refused: string | undefined, signal: AbortSignal): Promise<string | undefined> {
    const renewal = this.#renewals.get(failure) ?? this.#refresh(refused);
    this.#renewals.set(failure, renewal);
    return abortable(renewal, signal);
  }

  /** Returns a successful response. The caller reads its body. */
  async #send(call: Call): Promise<Response> {
    let refresh = false;
    let refreshed = false;
    let retryMs = this.#retryMs;
    let credential: string | undefined;
    for (;;) {
      credential = await (refresh ? abortable(this.#refresh(credential), call.signal) : this.credential(call.signal));
      const response = await this.#sendOnce(call, credential, false);
      if (response.ok) return response;
      const problem = await problemOf(response, call.signal);
      refresh = problem.status === 401 && !refreshed && this.renewable;
      refreshed ||= refresh;
      if (refresh) continue;
      const delayMs = Math.max(retryDelayMinMs, problem.retryAfterMs ?? Infinity);
      if ((problem.status !== 429 && problem.status !== 503) || delayMs > retryMs) throw problem;
      retryMs -= delayMs;
      await sleep(delayMs, call.signal);
    }
  }

  /** Reports whether the credential now is that of another user. A claim that differs at each call does not count. */
  async hasLeft(user: User, signal: AbortSignal): Promise<boolean> {
    if (!this.renewable) return false;
    const now = userOf(await this.credential(signal));
    const changed = differences(user, now);
    if (changed.length === 0) return false;
    const unstable = differences(now, userOf(await this.credential(signal)));
    return changed.some((name) => !unstable.includes(name));
  }

  /** Calls a function whenever the user may have changed. It returns a function that cancels this. */
  watch(watcher: (byApplication: boolean) => void): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** Calls the functions of watch. byApplication is false if only a request has shown the change. */
  announce(byApplication: boolean): void {
    for (const watcher of this.#watchers) watcher(byApplication);
  }

  #sendOnce(call: Call, credential: string | undefined, stream: boolean): Promise<Response> {
    if (this.#watchers.size > 0) {
      const user = userOf(credential);
      if (differences(this.#lastUser, user).length > 0) this.announce(false);
      this.#lastUser = user;
    }
    const headers: Record<string, string> = { Accept: stream ? "text/event-stream" : "application/json" };
    const init: RequestInit = { headers, signal: call.signal ?? null };
    if (credential !== undefined) headers.Authorization = `Bearer ${credential}`;
    if (stream) init.cache = "no-store"; // a browser's cache delays a second request for the same URL
    if (call.lastEventId !== undefined) headers["Last-Event-ID"] = call.lastEventId;
    if (call.body !== undefined) {
      headers["Content-Type"] = "application/json";
      init.method = "POST";
      init.body = JSON.stringify(call.body);
    }
    const url = this.#url + call.path + queryText(call.query ?? {});
    const send = this.#fetch; // browsers refuse a call with another this
    return guarded(`${init.method ?? "GET"} ${this.#url}${call.path}`, call.signal, () => send(url, init));
  }

  /** Returns the credential, after checking its form. */
  async credential(signal: AbortSignal | undefined, refresh = false): Promise<string | undefined> {
    const source = this.#token;
    const token = typeof source === "function" ? await guarded("get a credential", signal, () => source({ refresh })) : source;
    if (token === undefined || token === null || token === "") return undefined;
    // The error of fetch would contain the credential.
    if (typeof token !== "string" || !/^[ -~]+$/.test(token.trim())) throw new TypeError("token: want a string of printable ASCII characters");
    return token.trim();
  }

  /** Concurrent requests of one caller share a refresh, because some providers accept a refresh token only once. */
  #refresh(refused: string | undefined): Promise<string | undefined> {
    const caller = callerOf(refused);
    const refresh = this.#refreshing.get(caller) ?? this.credential(undefined, true).finally(() => this.#refreshing.delete(caller));
    this.#refreshing.set(caller, refresh);
    return refresh;
  }
}

async function problemOf(response: Response, signal: AbortSignal | undefined): Promise<ProblemError> {
  const text = await guarded(`read the answer with status ${response.status}`, signal, () => response.text());
  return new ProblemError(response.status, parseProblem(text), response.headers);
}

/** Runs work until the signal aborts. Its failure becomes a ConnectionError. */
export async function guarded<T>(what: string, signal: AbortSignal | undefined, work: () => T | Promise<T>): Promise<T> {
  try {
    signal?.throwIfAborted();
    return await abortable(Promise.resolve(work()), signal);
  } catch (cause) {
    signal?.throwIfAborted();
    throw new ConnectionError(`${what}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
}
