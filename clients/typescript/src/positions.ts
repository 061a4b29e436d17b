/** A parsed position token. */
export interface Position {
  token: string;
  lsn: bigint;
  /** The server and timeline; "" if the token does not name them. */
  epoch: string;
}

const positionPattern = /^([0-9a-f]{1,8})\/([0-9a-f]{1,8})(?:@(\d{1,20}-\d{1,10}))?$/i;

/** Returns undefined if the token is no position. */
export function parsePosition(token = ""): Position | undefined {
  const [, high, low, epoch = ""] = positionPattern.exec(token) ?? [];
  if (high === undefined || low === undefined) return undefined;
  return { token, lsn: (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`), epoch };
}

/** Returns the greater of two positions, and the first of two equal ones. */
export function later(a: string | undefined, b: string | undefined): string | undefined {
  return (parsePosition(b)?.lsn ?? -1n) > (parsePosition(a)?.lsn ?? -1n) ? b : a;
}

/** The newest position of each epoch. After a failover, only the daemon knows which epoch is the current one. */
export class Positions {
  readonly #byEpoch = new Map<string, Position>();

  /** The greatest position. */
  get newest(): string | undefined {
    let newest: Position | undefined;
    for (const p of this.#byEpoch.values()) if (!newest || p.lsn > newest.lsn) newest = p;
    return newest?.token;
  }

  advance(position: Position): void {
    const known = this.#byEpoch.get(position.epoch);
    if (!known || known.lsn < position.lsn) this.#byEpoch.set(position.epoch, position);
  }

  /** Gives a position without an epoch the epoch of an answer that covers it. The daemon can then detect a failover. */
  confirm({ lsn, epoch }: Position): void {
    const bare = this.#byEpoch.get("");
    if (!bare || bare.lsn > lsn || epoch === "") return;
    this.#byEpoch.delete("");
    this.advance({ token: `${bare.token}@${epoch}`, lsn: bare.lsn, epoch });
  }

  drop(token: string): void {
    for (const [epoch, position] of this.#byEpoch) if (position.token === token) this.#byEpoch.delete(epoch);
  }
}
