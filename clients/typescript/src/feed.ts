import type { ProblemError } from "./errors.js";
import { later } from "./positions.js";
import { LiveResult, type Snapshot } from "./result.js";
import type { ServerEvent } from "./sse.js";
import type { Subscription } from "./subscription.js";
import type { Target } from "./target.js";
import type { Tokens } from "./tokens.js";
import { freshness, type Query } from "./url.js";

/** What a connection sends for one feed. */
export interface FeedRequest {
  path: string;
  query: Query;
  lastEventId: string | undefined;
}

/** One query at the daemon, and the subscriptions that share its result. */
export class Feed {
  readonly subscriptions = new Set<Subscription>();
  /** The feed needs a new request. */
  pending = true;
  readonly #result: LiveResult;
  /** The subscriptions that get nothing from the present request, because it may not reflect their writes. */
  readonly #held = new Set<Subscription>();
  /** A subscription waits for its first result. */
  #awaited = true;
  /** The daemon's last report. A snapshot from an earlier feed is none. */
  #latest: { snapshot: Snapshot } | { problem: ProblemError } | undefined;
  /** The token of the present request. */
  #after: string | undefined;
  readonly #refused = new Set<string | undefined>();

  constructor(
    readonly target: Target,
    private readonly tokens: Tokens,
    resumed: Snapshot | undefined,
  ) {
    this.#result = new LiveResult(target.ordered, resumed);
  }

  /** Adds a subscription. It gets the present result at once, if that reflects the client's writes. */
  add(subscription: Subscription): void {
    this.subscriptions.add(subscription);
    const latest = this.#latest;
    if (latest && "snapshot" in latest && this.tokens.coversWrites(latest.snapshot.position)) {
      subscription.push(latest);
      return;
    }
    if (latest && "problem" in latest) subscription.push(latest);
    this.#awaited = true;
    if (this.tokens.coversWrites(this.#after)) return;
    // If the write does not change the result, only the next heartbeat would show that the result reflects it.
    this.#held.add(subscription);
    this.pending = true;
  }

  /** Begins a new request. A feed that only resumes waits for no newer position, so a view's lag cannot fail it. */
  request(waitMs: number | undefined): FeedRequest {
    const { position, eventId } = this.#result.snapshot ?? {};
    this.#after = later(this.#awaited ? this.tokens.newest : undefined, this.#refused.has(position) ? undefined : position);
    this.pending = false;
    this.#held.clear();
    this.#result.discard();
    return { path: this.target.path, query: { ...this.target.query, ...freshness(this.#after, waitMs) }, lastEventId: eventId };
  }

  /** Applies an event other than `problem`. */
  apply(event: ServerEvent): void {
    const snapshot = this.#result.apply(event);
    if (!snapshot) return;
    this.tokens.saw(snapshot.position);
    this.#latest = { snapshot };
    this.#awaited = this.#held.size > 0;
    for (const subscription of this.subscriptions) if (!this.#held.has(subscription)) subscription.push(this.#latest);
  }

  /** Reports a problem after which the daemon opens the query again. */
  interrupt(problem: ProblemError): void {
    this.#result.discard();
    this.#latest = { problem };
    for (const subscription of this.subscriptions) subscription.push(this.#latest);
  }

  /** Drops the request's token if the error refuses it for good. It reports whether a new request can succeed. */
  recover(error: unknown): boolean {
    if (!this.tokens.dropIfRefused(this.#after, error) || this.#refused.has(this.#after)) return false;
    this.#refused.add(this.#after);
    this.#latest = undefined;
    this.pending = true;
    return true;
  }
}
