import { ProblemError } from "./errors.js";
import { abortable } from "./wait.js";

interface Position {
  token: string;
  lsn: bigint;
  /** The server and timeline; "" if the token does not name them. */
  epoch: string;
}

const positionPattern = /^([0-9a-f]{1,8})\/([0-9a-f]{1,8})(?:@(\d{1,20}-\d{1,10}))?$/i;
const xidPattern = /^xid:[1-9]\d{0,19}(@\d{1,20}-\d{1,10})?$/;

/** The most xid: tokens that wait for a read. Each costs that read one request. */
const xidsMax = 1000;

function parsePosition(token: string): Position | undefined {
  const [, high, low, epoch = ""] = positionPattern.exec(token) ?? [];
  if (high === undefined || low === undefined) return undefined;
  return { token, lsn: (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`), epoch };
}

/** The writes and answers that the reads of one client must reflect. */
export class Tokens {
  /** The newest position of each epoch. After a failover, only the daemon knows which epoch is the current one. */
  readonly #positions = new Map<string, Position>();
  /** The unresolved xid: tokens, each with the attempt that is under way. Their ids do not follow commit order. */
  readonly #xids = new Map<string, Promise<unknown> | undefined>();

  /** The greatest position. */
  get newest(): string | undefined {
    let newest: Position | undefined;
    for (const p of this.#positions.values()) if (!newest || p.lsn > newest.lsn) newest = p;
    return newest?.token;
  }

  /** Adds the token of a write. */
  add(token: unknown): void {
    const text = typeof token === "string" ? token.trim() : "";
    const position = parsePosition(text);
    if (position) {
      this.#advance(position);
    } else if (!xidPattern.test(text)) {
      throw new TypeError("the token of a write is a position such as 0/16B3748, or a transaction such as xid:7341");
    } else if (!this.#xids.has(text)) {
      if (this.#xids.size >= xidsMax) throw new RangeError(`${xidsMax} xid: tokens wait for a read; call sync(), or pass positions`);
      this.#xids.set(text, undefined);
    }
  }

  /** Adds the position of an answer. It replaces a position without an epoch that it covers. */
  saw(token: string | undefined): void {
    const position = parsePosition(token ?? "");
    if (!position) return;
    const bare = this.#positions.get("");
    if (bare && bare.lsn <= position.lsn) this.#positions.delete("");
    this.#advance(position);
  }

  #advance(position: Position): void {
    const known = this.#positions.get(position.epoch);
    if (!known || known.lsn < position.lsn) this.#positions.set(position.epoch, position);
  }

  /** Drops a token if the error shows that no view will ever reflect it. It reports whether that is so. */
  dropIfRefused(token: string | undefined, error: unknown): boolean {
    if (token === undefined || !isAboutToken(error) || isFrozen(error)) return false;
    this.#xids.delete(token);
    for (const [epoch, position] of this.#positions) if (position.token === token) this.#positions.delete(epoch);
    return true;
  }

  /** Turns the xid: tokens that are known now into positions. sync must pass the position of its answer to saw. */
  async resolve(sync: (token: string) => Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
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

  async #resolveOne(xid: string, sync: (token: string) => Promise<unknown>): Promise<void> {
    try {
      await sync(xid);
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
