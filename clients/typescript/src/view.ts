import type { Entry, HistoryPage, Hit, LookupPage, SearchPage, Synced } from "./envelopes.js";
import { ProblemError } from "./errors.js";
import { follow, type LiveListener, type LiveOptions, type Source } from "./live.js";
import type { Pool } from "./pool.js";
import type { HistoryOptions, Id, IfSearched, LiveQuery, LookupOptions, LookupValues, ReadOptions, SearchQuery, ViewTypes } from "./queries.js";
import { pathList, searchParameters, withNumericStats } from "./search.js";
import type { FieldPath, Selected } from "./selection.js";
import { liveTarget } from "./target.js";
import type { Tokens } from "./tokens.js";
import type { Answer, Call, Transport } from "./transport.js";
import { fitsUrl, freshness, idText, lookupQuery, placeOf, type Query, segment, textOf } from "./url.js";
import { duration } from "./wait.js";

/** The token that sync takes if there is no write to wait for. */
const noToken = "0/0";

/** The answer of a read by id. */
export interface Read<D> {
  /** Null if the document does not exist or the caller may not read it. */
  document: D | null;
  /** A newer version of the document is a dead letter, or was discarded. */
  outdated: boolean;
}

/** The reads that return only the paths P of documents. */
export type SelectedView<T extends ViewTypes, P> = Pick<View<SelectedTypes<T, P>>, "get" | "read" | "lookup" | "lookupAll" | "search" | "searchAll">;

interface SelectedTypes<T extends ViewTypes, P> {
  document: Selected<T["document"], P>;
  lookups: T["lookups"];
  search: T["search"];
  history: T["history"];
}

/** The reads of one view. `Lanternist.view` returns it. */
export class View<T extends ViewTypes> {
  readonly #name: string;
  readonly #transport: Transport;
  readonly #tokens: Tokens;
  readonly #pool: Pool;
  /** The parameter fields, if select has made the view. */
  readonly #selection: { fields?: string };

  constructor(name: string, pool: Pool, fields?: string) {
    this.#name = segment(name, "view");
    this.#selection = fields === undefined ? {} : { fields };
    this.#transport = pool.transport;
    this.#tokens = pool.tokens;
    this.#pool = pool;
  }

  /** Checks a live query, and sends nothing. It is static, so that only this package can call it. */
  static source<T extends ViewTypes>(view: View<T>, query: LiveQuery<T>): Source {
    return { pool: view.#pool, view: view.#name, target: liveTarget(view.#name, query), resolve: (signal) => view.#resolve({ signal }) };
  }

  /** Returns the same view with only some paths of its documents, such as "name" and "brand.name". */
  select<P extends FieldPath<T["document"]> & string>(...paths: [P, ...P[]]): SelectedView<T, P> {
    const fields = pathList("select", paths);
    if (fields === undefined) throw new TypeError("select: want at least one path");
    return new View<SelectedTypes<T, P>>(decodeURIComponent(this.#name), this.#pool, fields);
  }

  /** Returns a document, or null if it does not exist or the caller may not read it. An unknown view is an error. */
  async get(id: Id, options: ReadOptions = {}): Promise<T["document"] | null> {
    const text = idText(id);
    if (!fitsUrl(text) && !this.#selection.fields) return (await this.sync([text], options)).documents[0]?.document ?? null;
    return (await this.read(text, options)).document;
  }

  /** Returns a document as get does, and whether it is outdated. */
  async read(id: Id, options: ReadOptions = {}): Promise<Read<T["document"]>> {
    const text = idText(id);
    const [place, query] = fitsUrl(text) ? [segment(text, "id"), {}] : ["-", { document_id: text }];
    try {
      const { body, outdated } = await this.#read<T["document"]>(`/${place}`, query, options);
      return { document: body, outdated };
    } catch (error) {
      if (!(error instanceof ProblemError) || error.status !== 404 || error.position === undefined) throw error;
      this.#tokens.saw(error.position);
      return { document: null, outdated: error.outdated };
    }
  }

  /** Returns up to 100 documents. Without ids, it only waits until the view's sink reflects the client's writes. */
  async sync(ids: readonly Id[] = [], options: ReadOptions = {}): Promise<Synced<T["document"]>> {
    const texts = ids.map(idText);
    return this.#withToken(options, (after) => this.#sync(after ?? noToken, texts, options));
  }

  /** Returns a page of the documents that have these values in the fields of a lookup. */
  async lookup(values: LookupValues<T["lookups"]>, options: LookupOptions = {}): Promise<LookupPage<T["document"]>> {
    const fields = lookupQuery(values, ["limit", "cursor", "after", "wait", ...Object.keys(this.#selection)]);
    return (await this.#read<LookupPage<T["document"]>>("", { ...fields, limit: options.limit, cursor: options.cursor }, options)).body;
  }

  /** Yields the documents of all pages of a lookup. */
  lookupAll(values: LookupValues<T["lookups"]>, options: LookupOptions = {}): AsyncGenerator<Entry<T["document"]>, void> {
    return allPages(options.cursor, (cursor) => this.lookup(values, { ...options, cursor }));
  }

  /** Returns a page of a search. */
  async search(query: IfSearched<T["search"], SearchQuery<T["search"]>>, options: ReadOptions = {}): Promise<SearchPage<T["document"]>> {
    const { vectors, ...parameters } = searchParameters(query);
    if (!parameters.cursor) return withNumericStats((await this.#read<SearchPage<T["document"]>>("/search", parameters, options, { vectors })).body);
    // A later page continues the first one, and the daemon would refuse a newer token.
    return withNumericStats(await this.#json({ path: `/v1/views/${this.#name}/search`, query: { ...parameters, ...this.#selection }, signal: options.signal }));
  }

  /** Yields the documents of all pages of a search. */
  async *searchAll(query: IfSearched<T["search"], SearchQuery<T["search"]>>, options: ReadOptions = {}): AsyncGenerator<Hit<T["document"]>, void> {
    if (query.page !== undefined) throw new TypeError("searchAll: page selects one page; leave it out, or call search");
    yield* allPages(query.cursor, (cursor) => this.search({ ...query, cursor }, options));
  }

  /** Returns a page of the changes of a document, newest first. */
  async history(id: T["history"] extends false ? never : Id, options: HistoryOptions = {}): Promise<HistoryPage<T["document"]>> {
    const [place, named] = placeOf(idText(id));
    const path = `/v1/views/${this.#name}/${place}/history`;
    const moment = (name: "from" | "to") => (options[name] === undefined ? undefined : textOf(options[name], name));
    const query = { ...named, from: moment("from"), to: moment("to"), limit: options.limit, cursor: options.cursor, documents: options.documents };
    // The route takes no token.
    if (!options.cursor) await this.#withToken(options, async (after) => after && this.#sync(after, [], options));
    return this.#json({ path, query, signal: options.signal });
  }

  /** Calls the listener with the result of a query, and again after each change. It returns a function that stops this. */
  live(query: LiveQuery<T>, listener: LiveListener<T["document"]>, options: LiveOptions = {}): () => void {
    return follow(View.source(this, query), listener, options);
  }

  /** Reads with the client's token. besideToken has the parameters that the daemon refuses without a token. */
  #read<R>(path: string, query: Query, options: ReadOptions, besideToken: Query = {}): Promise<Answer<R>> {
    return this.#withToken(options, (after) => {
      const token = after === undefined ? {} : { ...this.#freshness(after, options), ...besideToken };
      return this.#answer<R>({ path: `/v1/views/${this.#name}${path}`, query: { ...query, ...this.#selection, ...token }, signal: options.signal });
    });
  }

  async #withToken<R>(options: ReadOptions, read: (after: string | undefined) => Promise<R>): Promise<R> {
    duration("waitMs", options.waitMs);
    await this.#resolve(options);
    return this.#tokens.withNewest(read);
  }

  #resolve(options: ReadOptions): Promise<void> {
    return this.#tokens.resolve((xid) => this.#sync(xid, [], options), options.signal);
  }

  #sync(token: string, ids: string[], options: ReadOptions): Promise<Synced<T["document"]>> {
    const body = { token, ids: ids.length > 0 ? ids : undefined, wait: this.#freshness(token, options).wait };
    return this.#json({ path: `/v1/views/${this.#name}/sync`, body, signal: options.signal });
  }

  #freshness(after: string | undefined, options: ReadOptions): Query {
    return freshness(after, options.waitMs ?? this.#pool.waitMs);
  }

  async #json<R>(call: Call): Promise<R> {
    return (await this.#answer<R>(call)).body;
  }

  async #answer<R>(call: Call): Promise<Answer<R>> {
    const answer = await this.#transport.json<R>(call);
    this.#tokens.saw(answer.position);
    return answer;
  }
}

async function* allPages<E>(
  cursor: string | undefined,
  read: (cursor: string | undefined) => Promise<{ documents: E[]; cursor?: string }>,
): AsyncGenerator<E, void> {
  do {
    const page = await read(cursor);
    yield* page.documents;
    cursor = page.cursor;
  } while (cursor);
}
