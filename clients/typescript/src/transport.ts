import { ConnectionError, parseProblem, ProblemError } from "./errors.js";
import { isObject, parseJson } from "./json.js";
import { type Query, queryText } from "./url.js";
import { differences, type User, userOf } from "./user.js";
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
  /**
   * Set for server-sent events. `resume` gets the user of the request, and returns its Last-Event-ID. `refresh` means
   * that the previous stream has ended with 401.
   */
  stream?: { resume: (user: User) => string | undefined; refresh: boolean };
}

/** The body of an answer, with the position that it reflects. */
export interface Answer<T> {
  body: T;
  position: string | undefined;
}

/** The shortest wait before a repetition. It bounds the attempts if Retry-After is 0. */
const retryDelayMinMs = 100;

/** Sends requests with a credential. It repeats them after a 401, and as Retry-After asks. */
export class Transport {
  readonly #url: string;
  readonly #token: string | TokenSource | undefined;
  readonly #fetch: typeof fetch;
  readonly #retryMs: number;
  #refreshing: Promise<unknown> | undefined;
  readonly #watchers = new Set<() => void>();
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
    const response = await this.send(call);
    const text = await guarded("read the answer", call.signal, () => response.text());
    const body = await guarded("the answer is not JSON", call.signal, () => parseJson(text));
    if (!isObject(body)) throw new ConnectionError("the answer is not a JSON object");
    return { body: body as T, position: response.headers.get("Lanternist-Position") ?? undefined };
  }

  /** Returns a successful response. The caller reads its body. */
  async send(call: Call): Promise<Response> {
    let refresh = call.stream?.refresh ?? false;
    let refreshed = refresh;
    let retryMs = call.stream ? 0 : this.#retryMs; // a live query has its own backoff
    for (;;) {
      const response = await this.#sendOnce(call, await this.#credential(refresh, call.signal));
      if (response.ok) return response;
      const text = await guarded(`read the answer with status ${response.status}`, call.signal, () => response.text());
      const problem = new ProblemError(response.status, parseProblem(text), response.headers);
      refresh = problem.status === 401 && !refreshed && typeof this.#token === "function";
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
    if (typeof this.#token !== "function") return false;
    const now = userOf(await this.#credential(false, signal));
    const changed = differences(user, now);
    if (changed.length === 0) return false;
    const unstable = differences(now, userOf(await this.#credential(false, signal)));
    return changed.some((name) => !unstable.includes(name));
  }

  /** Calls a function whenever the user may have changed. It returns a function that cancels this. */
  watch(watcher: () => void): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** Calls the functions of watch. */
  announce(): void {
    for (const watcher of this.#watchers) watcher();
  }

  #sendOnce(call: Call, credential: string | undefined): Promise<Response> {
    if (this.#watchers.size > 0) {
      const user = userOf(credential);
      if (differences(this.#lastUser, user).length > 0) this.announce();
      this.#lastUser = user;
    }
    const lastEventId = call.stream?.resume(userOf(credential));
    const headers: Record<string, string> = { Accept: call.stream ? "text/event-stream" : "application/json" };
    const init: RequestInit = { headers, signal: call.signal ?? null };
    if (credential !== undefined) headers.Authorization = `Bearer ${credential}`;
    if (call.stream) init.cache = "no-store"; // a browser's cache delays a second request for the same URL
    if (lastEventId !== undefined) headers["Last-Event-ID"] = lastEventId;
    if (call.body !== undefined) {
      headers["Content-Type"] = "application/json";
      init.method = "POST";
      init.body = JSON.stringify(call.body);
    }
    const url = this.#url + call.path + queryText(call.query ?? {});
    const send = this.#fetch; // browsers refuse a call with another this
    return guarded(`${init.method ?? "GET"} ${this.#url}${call.path}`, call.signal, () => send(url, init));
  }

  async #credential(refresh: boolean, signal: AbortSignal | undefined): Promise<string | undefined> {
    const source = this.#token;
    const token = typeof source === "function" ? await guarded("get a credential", signal, () => this.#ask(source, refresh)) : source;
    if (token === undefined || token === null || token === "") return undefined;
    // The error of fetch would contain the credential.
    if (typeof token !== "string" || !/^[ -~]+$/.test(token.trim())) throw new TypeError("token: want a string of printable ASCII characters");
    return token.trim();
  }

  /** Concurrent requests share one refresh, because some providers accept a refresh token only once. */
  #ask(source: TokenSource, refresh: boolean): unknown {
    if (!refresh) return source({ refresh });
    this.#refreshing ??= Promise.resolve(source({ refresh })).finally(() => (this.#refreshing = undefined));
    return this.#refreshing;
  }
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
