import { ConnectionError, isTemporary, parseProblem, ProblemError } from "./errors.js";
import type { Feed, FeedRequest } from "./feed.js";
import { dataOf, EventParser, type ServerEvent } from "./sse.js";
import type { Subscription } from "./subscription.js";
import { type Call, guarded, type Transport } from "./transport.js";
import { queryText } from "./url.js";
import { Watchdog } from "./wait.js";

/** What a connection needs from its pool. */
export interface Owner {
  readonly transport: Transport;
  readonly waitMs: number | undefined;
  /** Records that POST /v1/live works. */
  accepted(): void;
  /** Gives each feed its own connection, if that may avoid the error of POST /v1/live. It reports whether it did. */
  split(connection: Connection, error: unknown): boolean;
  closed(connection: Connection): void;
}

/** How long a connection collects new queries before it sends a request. */
const gatherMs = 20;
/** How long a query without subscriptions stays. A component often starts it again, or starts another one. */
const lingerMs = 1000;
/** The least time between the requests of a connection. Each one opens all queries, and costs the caller's rate. */
const spacingMs = 250;

/** Carries some feeds of one caller on one request at a time. It replaces the request when the feeds change. */
export class Connection {
  readonly feeds = new Set<Feed>();
  #request: AbortController | undefined;
  #sentAt = -Infinity;
  #gathering: ReturnType<typeof setTimeout> | undefined;
  #lingering: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly owner: Owner,
    readonly caller: string | undefined,
    public credential: string | undefined,
    readonly capacity: number,
  ) {}

  /** Schedules the request that the feeds need now. It closes the connection if no subscription is left. */
  update(): void {
    const feeds = [...this.feeds];
    const send = () => {
      this.send();
    };
    if (this.#subscriptions().length === 0) {
      this.close();
    } else if (feeds.some((feed) => feed.pending)) {
      this.#gathering ??= setTimeout(send, Math.max(gatherMs, this.#sentAt + spacingMs - performance.now()));
    } else if (feeds.some((feed) => feed.subscriptions.size === 0)) {
      this.#lingering ??= setTimeout(send, lingerMs);
    } else {
      this.#cancelTimers();
    }
  }

  /** Replaces the request now. The old one ends first, because both would count towards the caller's limit. */
  send(): void {
    this.#cancelTimers();
    this.#request?.abort();
    for (const feed of this.feeds) if (feed.subscriptions.size === 0) this.feeds.delete(feed);
    this.#request = new AbortController();
    this.#sentAt = performance.now();
    void this.#run([...this.feeds], this.#request);
  }

  close(): void {
    this.#cancelTimers();
    this.#request?.abort();
    this.#request = undefined;
    this.feeds.clear();
    this.owner.closed(this);
  }

  #cancelTimers(): void {
    clearTimeout(this.#gathering);
    clearTimeout(this.#lingering);
    this.#gathering = this.#lingering = undefined;
  }

  #subscriptions(): Subscription[] {
    return [...this.feeds].flatMap((feed) => [...feed.subscriptions]);
  }

  /** Passes the events of one request to its feeds, and then the reason of its end. */
  async #run(feeds: Feed[], request: AbortController): Promise<void> {
    const shared = feeds.length > 1;
    let feed = shared ? undefined : feeds[0];
    try {
      await this.#read(callOf(feeds.map((one) => one.request(this.owner.waitMs)), request.signal), request, (event) => {
        const problem = event.type === "problem" ? problemOf(event) : undefined;
        if (problem && (!shared || !feed || problem.status === 401)) throw problem;
        if (shared && event.type === "query") {
          feed = feeds[Number(dataOf(event, (data) => typeof data.key === "string").key)];
          this.owner.accepted();
        } else if (feed && this.feeds.has(feed)) {
          this.#deliver(feed, problem ?? event);
        }
      });
    } catch (error) {
      if (this.#request !== request) return;
      request.abort();
      if (shared && !feed && this.owner.split(this, error)) return;
      if (!shared && feed?.recover(error)) {
        this.send();
        return;
      }
      for (const ended of feeds) if (!ended.pending) this.#end(ended, error);
    }
  }

  /** Sends a request, and calls handle with each event. It rejects with the reason of the end. */
  async #read(call: Call, request: AbortController, handle: (event: ServerEvent) => void): Promise<never> {
    const watchdog = new Watchdog(request);
    const heard = () => {
      watchdog.start(this.#subscriptions().reduce((least, { silenceMs }) => Math.min(least, silenceMs), Infinity));
    };
    heard();
    const reader = await this.owner.transport.stream(call, this.credential);
    const parser = new EventParser();
    for (;;) {
      heard();
      const chunk = await guarded("read the live query", request.signal, () => reader.read());
      if (chunk.done) throw new ConnectionError("the daemon has closed the live query");
      const events = parser.push(chunk.value);
      for (const subscription of this.#subscriptions()) subscription.retryMs = parser.retryMs;
      for (const event of events) {
        request.signal.throwIfAborted();
        handle(event);
      }
    }
  }

  /** Passes an event to its feed. A failure ends only that feed. */
  #deliver(feed: Feed, event: ServerEvent | ProblemError): void {
    try {
      if (!(event instanceof ProblemError)) feed.apply(event);
      else if (event.status >= 429 && isTemporary(event)) feed.interrupt(event);
      else if (feed.recover(event)) this.update();
      else this.#end(feed, event);
    } catch (error) {
      this.#end(feed, error);
    }
  }

  #end(feed: Feed, error: unknown): void {
    if (!this.feeds.delete(feed)) return;
    for (const subscription of feed.subscriptions) subscription.push({ end: error });
    this.update();
  }
}

/** Returns a GET for one query, and a POST for several. The key of a query is its index. */
function callOf(requests: FeedRequest[], signal: AbortSignal): Call {
  if (requests[0] && requests.length === 1) return { ...requests[0], signal };
  const queries = requests.map(({ path, query, lastEventId }, i) => ({ key: String(i), path: path + queryText(query), last_event_id: lastEventId }));
  return { path: "/v1/live", body: { queries }, signal };
}

function problemOf(event: ServerEvent): ProblemError {
  const problem = parseProblem(event.data);
  return new ProblemError(problem.status ?? 500, problem);
}
