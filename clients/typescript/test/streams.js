import { Buffer } from "node:buffer";
import { scripted, settle } from "./helpers.js";

export const event = (type, data, id) => `event: ${type}\n${id ? `id: ${id}\n` : ""}data: ${JSON.stringify(data)}\n\n`;
export const start = (...ids) => event("start", { ids });
export const order = (...ids) => event("order", { ids });
export const put = (id, n = 0) => event("put", { id, version: 1, document: { n } });
export const remove = (id) => event("remove", { id });
export const current = (id, position = "0/99@7-1") => event("current", { position }, id);
export const ends = (status, members) => event("problem", { status, detail: "ended", ...members });
export const jwt = (claims) => `header.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.signature`;

/** A connection that the test writes to. */
export function connection(text = "") {
  let controller;
  const body = new ReadableStream({ start: (c) => (controller = c) });
  const reply = new Response(body, { headers: { "Content-Type": "text/event-stream" } });
  const write = (more) => controller.enqueue(new TextEncoder().encode(more));
  write(text);
  return { reply, write: (more) => (write(more), settle()), close: () => (controller.close(), settle()) };
}

/** Returns a first batch with these documents. */
export const result = (...ids) => start(...ids) + ids.map((id) => put(id)).join("") + current(`after-${ids.join("")}`);

/**
 * Returns a client with mocked timers, and a daemon that accepts every stream unless `reply` returns an answer. The
 * name of a query is the end of its path.
 */
export function streaming(t, { reply, ...options } = {}) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const d = scripted((request) => reply?.(request) ?? accept(request), options);
  d.open = () => d.requests.filter((r) => r.stream && !r.signal.aborted);
  d.carried = () => d.open().map((r) => r.queries.map((q) => q.name).join(" "));
  d.send = async (name, text) => {
    for (const { stream, queries } of d.open()) {
      for (const { key } of queries.filter((q) => q.name === name)) await stream.write((key ? event("query", { key }) : "") + text);
    }
  };
  d.tick = async (...steps) => {
    await settle();
    for (const ms of steps.length > 0 ? steps : [250]) {
      t.mock.timers.tick(ms);
      await settle();
    }
  };
  return d;
}

function accept(request) {
  const queries = request.body?.queries ?? [{ path: request.url, last_event_id: request.headers.get("Last-Event-ID") ?? undefined }];
  request.queries = queries.map((query) => {
    const url = new URL(query.path, request.url);
    return { ...query, name: url.pathname.split("/").at(-1), after: url.searchParams.get("after") };
  });
  request.stream = connection();
  return request.stream.reply;
}
