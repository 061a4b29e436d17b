import { Connection, type Owner } from "./connection.js";
import { isTemporary, ProblemError } from "./errors.js";
import { Feed } from "./feed.js";
import type { Snapshot } from "./result.js";
import type { Subscription } from "./subscription.js";
import type { Target } from "./target.js";
import type { Tokens } from "./tokens.js";
import type { Transport } from "./transport.js";
import { callerOf } from "./user.js";

/** The options of a client that concern its live queries. */
export interface PoolSettings {
  shareQueries: boolean;
  shareConnection: boolean;
  hiddenMs: number | false | undefined;
}

/** The most queries that POST /v1/live takes. */
const queriesMax = 100;
/** The largest body that it takes. */
const bodyBytesMax = 64 * 1024;
/** The most that a key, a token and an event id add to the path of a query. */
const queryExtraBytes = 300;
/** How long the pool avoids POST /v1/live after a refusal. The daemon may be upgraded meanwhile. */
const refusalMs = 300_000;

/** Assigns the live queries of one client to feeds and connections. */
export class Pool implements Owner {
  /** The number of running live queries, with or without a connection. */
  followers = 0;
  /** Scales the backoff of all these queries alike, so that they return on one request. */
  readonly jitter = 0.5 + Math.random() / 2;
  readonly #connections = new Set<Connection>();
  #accepted = false;
  #refusedUntil = -Infinity;

  constructor(
    readonly transport: Transport,
    readonly tokens: Tokens,
    readonly waitMs: number | undefined,
    readonly settings: PoolSettings,
  ) {}

  /** Connects a subscription to the feed of its query. It returns a function that ends this. */
  join(target: Target, subscription: Subscription, resumed: Snapshot | undefined): () => void {
    const caller = callerOf(subscription.credential);
    const own = [...this.#connections].filter((c) => c.caller === caller);
    const equal = this.settings.shareQueries ? own.flatMap((c) => [...c.feeds]).find((f) => f.target.key === target.key) : undefined;
    const feed = equal ?? new Feed(target, this.tokens, resumed);
    const capacity = this.settings.shareConnection && performance.now() >= this.#refusedUntil ? queriesMax : 1;
    const open = own.find((c) => (equal ? c.feeds.has(equal) : hasRoom(c, feed)));
    const connection = open ?? this.#add(subscription.credential, capacity);
    connection.credential = subscription.credential;
    connection.feeds.add(feed);
    feed.add(subscription);
    if (!open && (capacity === 1 || this.followers === 1)) connection.send();
    else connection.update();
    return () => {
      feed.subscriptions.delete(subscription);
      for (const c of this.#connections) if (c.feeds.has(feed)) c.update();
    };
  }

  accepted(): void {
    this.#accepted = true;
  }

  split(connection: Connection, error: unknown): boolean {
    const problem = error instanceof ProblemError ? error : undefined;
    if (problem?.status === 401 || problem?.status === 429) return false;
    if (!isTemporary(error)) this.#refusedUntil = performance.now() + refusalMs;
    // A refusal without CORS headers looks like an outage. In an outage, the single streams fail too, and return together.
    else if (this.#accepted || problem?.code !== undefined) return false;
    const feeds = [...connection.feeds].filter((feed) => feed.subscriptions.size > 0);
    connection.close();
    for (const feed of feeds) {
      const single = this.#add(connection.credential, 1);
      single.feeds.add(feed);
      single.send();
    }
    return true;
  }

  closed(connection: Connection): void {
    this.#connections.delete(connection);
  }

  #add(credential: string | undefined, capacity: number): Connection {
    const connection = new Connection(this, callerOf(credential), credential, capacity);
    this.#connections.add(connection);
    return connection;
  }
}

function hasRoom(connection: Connection, feed: Feed): boolean {
  const feeds = [...connection.feeds, feed];
  return feeds.length <= connection.capacity && feeds.reduce((bytes, { target }) => bytes + target.key.length + queryExtraBytes, 0) <= bodyBytesMax;
}
