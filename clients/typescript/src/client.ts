import { Pool } from "./pool.js";
import type { AnyViews, ViewTypes } from "./queries.js";
import { Tokens } from "./tokens.js";
import { type TokenSource, Transport } from "./transport.js";
import { View } from "./view.js";
import { duration } from "./wait.js";

/** The settings of a client. */
export interface Options {
  /** The URL of the daemon, with http.prefix. In a browser, it may be a path such as "/lanternist". */
  url: string | URL;
  /** A key, a JWT or the API token, or a function that returns one. Default: none. */
  token?: string | TokenSource | undefined;
  /** How long the daemon waits for the client's token, in milliseconds. Default: that of the daemon, 2 seconds. */
  waitMs?: number | undefined;
  /** How long one request may wait in total for the Retry-After of 429 and 503, in milliseconds. Default: 5,000. */
  retryMs?: number | undefined;
  /** With "writes", reads wait only for the tokens of `wrote`, and not for the positions of answers. Default: "all". */
  waitFor?: "all" | "writes" | undefined;
  /** Equal live queries use one stream. Default: true. */
  shareQueries?: boolean | undefined;
  /** All live queries use one connection. Default: true. */
  shareConnection?: boolean | undefined;
  /**
   * Live queries pause when the tab has been hidden for this many milliseconds, or never with false.
   * Default: false for `live`, and 10,000 for `useLive`.
   */
  hiddenMs?: number | false | null | undefined;
  /** Sends the requests. Default: the global fetch. */
  fetch?: typeof fetch | undefined;
}

const retryDefaultMs = 5000;

/**
 * A client of one daemon. Its reads reflect the writes that were passed to `wrote`, and never go back in time.
 * V is the interface Views that `lanternist types` prints.
 */
export class Lanternist<V extends Record<keyof V, ViewTypes> = AnyViews> {
  readonly #options: Options;
  readonly #tokens: Tokens;
  #pool: Pool;

  /** Checks the options. It sends nothing. */
  constructor(options: Options) {
    this.#options = { ...options, waitMs: duration("waitMs", options.waitMs) };
    const send = options.fetch ?? ((input, init) => fetch(input, init));
    const transport = new Transport(baseUrl(options.url), options.token, send, duration("retryMs", options.retryMs ?? retryDefaultMs));
    this.#tokens = new Tokens(choice("waitFor", options.waitFor, "all", "writes") === "writes");
    this.#pool = new Pool(transport, this.#tokens, options.waitMs, {
      shareQueries: choice("shareQueries", options.shareQueries, true, false),
      shareConnection: choice("shareConnection", options.shareConnection, true, false),
      hiddenMs: options.hiddenMs === false ? false : duration("hiddenMs", options.hiddenMs ?? undefined),
    });
  }

  /** Returns the reads of a view. */
  view<N extends keyof V & string>(name: N): View<V[N]> {
    return new View(name, this.#pool);
  }

  /** Makes all later reads reflect a write. The token is a position after its commit, or "xid:" and its transaction id. */
  wrote(token: string): void {
    this.#tokens.add(token);
  }

  /** Makes the live queries call the token function now. Call it after a login, a logout or a switch of organization. */
  credentialChanged(): void {
    this.#pool.transport.announce(true);
  }

  /** The newest position, for `wrote` or `session` of another client. It covers an xid: token only after a read. */
  get position(): string | undefined {
    return this.#tokens.newest;
  }

  /** Returns a client with the same options, which knows only this token. A server uses one for each of its requests. */
  session(token?: string | null): Lanternist<V> {
    const session = new Lanternist<V>(this.#options);
    session.#pool = new Pool(this.#pool.transport, session.#tokens, this.#pool.waitMs, this.#pool.settings);
    if (token !== undefined && token !== null && token !== "") session.wrote(token);
    return session;
  }
}

/** Returns an option that has two values, after checking it. */
function choice<T>(name: string, given: T | undefined, usual: T, other: T): T {
  if (given === undefined || given === usual || given === other) return given ?? usual;
  throw new TypeError(`${name}: want ${JSON.stringify(usual)} or ${JSON.stringify(other)}`);
}

/** Returns the URL without a slash at its end. The errors omit it, because it may contain a password. */
function baseUrl(given: string | URL): string {
  const page = (globalThis as { location?: { href: string } }).location?.href;
  const wanted = "url: want one such as http://127.0.0.1:8080";
  let url: URL;
  try {
    url = new URL(given, String(given).startsWith("/") ? page : undefined);
  } catch {
    throw new TypeError(wanted);
  }
  if (url.protocol !== "http:" && url.protocol !== "https:") throw new TypeError(wanted);
  if (url.username || url.password || url.search || url.hash) throw new TypeError(`${wanted}, without user, password, query or fragment`);
  return url.origin + url.pathname.replace(/\/+$/, "");
}
