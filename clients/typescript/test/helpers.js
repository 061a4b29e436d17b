import { Lanternist } from "../dist/index.js";

export const epoch = "7-1";

/** Returns a JSON answer at a position. */
export function answer(body, position = `0/10@${epoch}`) {
  return new Response(JSON.stringify(body), { headers: { "Lanternist-Position": position } });
}

/** Returns an error answer. */
export function problem(status, members = {}, headers = {}) {
  return new Response(JSON.stringify({ status, detail: `problem ${status}`, ...members }), { status, headers });
}

/**
 * Returns a client whose fetch is scripted. Each reply is a Response, or a function of the request. `requests` records
 * what was sent.
 */
export function scripted(replies, options = {}) {
  const requests = [];
  const fetch = async (input, init) => {
    const url = new URL(input);
    const request = {
      url,
      path: url.pathname,
      query: Object.fromEntries(url.searchParams),
      headers: new Headers(init.headers),
      body: init.body && JSON.parse(init.body),
      signal: init.signal,
    };
    request.token = request.body?.token ?? request.query.after;
    requests.push(request);
    const reply = typeof replies === "function" ? replies : replies[requests.length - 1];
    if (!reply) throw new Error(`unexpected request ${input}`);
    return typeof reply === "function" ? reply(request) : reply;
  };
  const api = new Lanternist({ url: "http://daemon.invalid", fetch, ...options });
  return { api, orders: api.view("orders"), requests, tokens: () => requests.map((r) => r.token) };
}

/** Returns a promise together with its resolve function. */
export function deferred() {
  let resolve;
  const promise = new Promise((r) => (resolve = r));
  return { promise, resolve };
}

/** Lets pending promises and streams advance. It uses no timer, so it works with mocked ones. */
export async function settle() {
  for (let i = 0; i < 10; i++) await new Promise((resolve) => setImmediate(resolve));
}

/** Returns a seeded source of integers below a bound. LANTERNIST_SEED repeats a run. */
export function random(t) {
  let state = Number(process.env.LANTERNIST_SEED ?? Date.now() % 2 ** 31);
  t.diagnostic(`LANTERNIST_SEED=${state}`);
  return (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

/** The number of random cases of a test. */
export const rounds = Number(process.env.LANTERNIST_ROUNDS ?? 3000);
