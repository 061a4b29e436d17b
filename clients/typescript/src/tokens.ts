import { ProblemError } from "./errors.js";
import { later, parsePosition, Positions } from "./positions.js";
import { abortable } from "./wait.js";

const xidPattern = /^xid:[1-9]\d{0,19}(@\d{1,20}-\d{1,10})?$/;

/** The most xid: tokens that wait for a read. Each costs that read one request. */
const xidsMax = 1000;

/** The writes and answers that the reads of one client must reflect. */
export class Tokens {
  readonly #written = new Positions();
  /** The positions of writes and of answers. */
  readonly #all = new Positions();
  /** The unresolved xid: tokens, each with the attempt that is under way. Their ids do not follow commit order. */
  readonly #xids = new Map<string, Promise<unknown> | undefined>();

  constructor(private readonly onlyWrites: boolean) {}

  /** The greatest position that reads wait for. */
  get newest(): string | undefined {
    return (this.onlyWrites ? this.#written : this.#all).newest;
  }

  /** Reports whether a position is at or after those of all writes. */
  coversWrites(token: string | undefined): boolean {
    return later(token, this.#written.newest) === token;
  }

  /** Adds the token of a write. */
  add(token: unknown): void {
    const text = typeof token === "string" ? token.trim() : "";
    const position = parsePosition(text);
    if (position) {
      this.#written.advance(position);
      this.#all.advance(position);
    } else if (!xidPattern.test(text)) {
      throw new TypeError("the token of a write is a position such as 0/16B3748, or a transaction such as xid:7341");
    } else if (!this.#xids.has(text)) {
      if (this.#xids.size >= xidsMax) throw new RangeError(`${xidsMax} xid: tokens wait for a read; call sync(), or pass positions`);
      this.#xids.set(text, undefined);
    }
  }

  /** Adds the position of an answer. */
  saw(token: string | undefined): void {
    const position = parsePosition(token);
    if (!position) return;
    this.#all.advance(position);
    this.#all.confirm(position);
    this.#written.confirm(position);
  }

  /** Drops a token if the error shows that no view will ever reflect it. It reports whether that is so. */
  dropIfRefused(token: string | undefined, error: unknown): boolean {
    if (token === undefined || !isAboutToken(error) || isFrozen(error)) return false;
    this.#xids.delete(token);
    this.#written.drop(token);
    this.#all.drop(token);
    return true;
  }

  /** Turns the xid: tokens that are known now into positions. sync must pass the position of its answer to saw. */
  async resolve(sync: (token: string) => Promise<{ position: string }>, signal: AbortSignal | undefined): Promise<void> {
    for (const xid of [...this.#xids.keys()]) {
      // Another read may be resolving it. If that fails or is aborted, this read makes its own attempt.
      const other = this.#xids.get(xid);
      if (other) await abortable(Promise.allSettled([other]), signal);
      if (!this.#xids.has(xid)) continue;
      const attempt = this.#resolveOne(xid, sync);
      this.#xids.set(xid, attempt);
      await attempt;
    }
  }

  async #resolveOne(xid: string, sync: (token: string) => Promise<{ position: string }>): Promise<void> {
    try {
      const position = parsePosition((await sync(xid)).position);
      if (position) this.#written.advance(position);
      this.#xids.delete(xid);
    } catch (error) {
      if (this.dropIfRefused(xid, error) || isFrozen(error)) return;
      // A transaction that the source does not know would make every later read fail.
      if (error instanceof ProblemError && error.errors.some((e) => e.location === "body.token")) this.#xids.delete(xid);
      throw error;
    }
  }

  /** Calls read with the newest position. If the daemon refuses that for good, it calls read again without it. */
  async withNewest<T>(read: (after: string | undefined) => Promise<T>): Promise<T> {
    const refused = new Set<string | undefined>(); // a late answer can bring a dropped token back
    for (;;) {
      const after = this.newest;
      try {
        return await read(after);
      } catch (error) {
        if (after !== undefined && isFrozen(error)) return read(undefined);
        if (!this.dropIfRefused(after, error) || refused.has(after)) throw error;
        refused.add(after);
      }
    }
  }
}

/** The 409 or 410 of a cursor has no `wanted`. */
function isAboutToken(error: unknown): error is ProblemError {
  return error instanceof ProblemError && (error.status === 409 || error.status === 410) && error.wanted !== undefined;
}

/** A view as of a moment refuses later tokens, which are still valid for other views. */
function isFrozen(error: unknown): boolean {
  return isAboutToken(error) && error.status === 409 && error.reached !== undefined;
}
