import assert from "node:assert/strict";
import { test } from "node:test";
import { parseHTML } from "linkedom";
import { act, createElement as h, StrictMode } from "react";
import { createRoot, hydrateRoot } from "react-dom/client";
import { renderToString } from "react-dom/server";
import { useLive } from "../dist/react.js";
import { problem } from "./helpers.js";
import { current, ends, order, result, streaming } from "./streams.js";

const { document, window } = parseHTML("<html><body></body></html>");
Object.assign(globalThis, { document, window, IS_REACT_ACT_ENVIRONMENT: true });

/** Passes a new view and a new query at each render. */
function List({ api, query, renders, view = "orders", keepPrevious }) {
  const { entries, status, error } = useLive(api.view(view), structuredClone(query), { keepPrevious });
  const text = [status, error?.status ?? [], entries.map((entry) => entry.id)].flat().join(" ");
  renders.push(text);
  return h("p", null, text);
}

/** Returns a page with a List for each query, in strict mode. A warning of React fails the test. */
function page(t, options) {
  const d = streaming(t, options);
  const p = { d, renders: [], container: document.createElement("div") };
  const logged = t.mock.method(console, "error");
  p.tree = (...queries) => h(StrictMode, null, ...queries.map((query) => h(List, { api: d.api, query, renders: p.renders, ...p.props })));
  p.render = async (...queries) => {
    await act(() => (p.root ??= createRoot(p.container)).render(p.tree(...queries)));
    await act(() => d.tick());
  };
  p.send = (name, text) => act(() => d.send(name, text));
  p.texts = () => [...p.container.children].map((child) => child.textContent);
  t.after(async () => {
    await act(() => p.root.unmount());
    const warnings = logged.mock.calls.map((call) => String(call.arguments)).filter((text) => !text.includes("ExperimentalWarning"));
    assert.deepEqual([d.carried(), warnings], [[], []]);
  });
  return p;
}

test("strict mode and new objects at each render cause one request", async (t) => {
  const p = page(t);
  const queries = [{ sort: ["-n"], limit: 2 }, { sort: ["-n"], limit: 2 }, { id: "x" }];
  await p.render(...queries);
  await p.send("orders", result("b", "a"));
  await p.render(...queries);
  assert.deepEqual(p.texts(), ["live b a", "live b a", "loading"]);
  p.renders.length = 0;
  await p.send("orders", current("2"));
  assert.deepEqual(p.renders, []);
  await p.send("orders", order("a", "b") + current("3"));
  assert.deepEqual([p.texts(), p.d.carried(), p.d.requests.length], [["live a b", "live a b", "loading"], ["orders x"], 1]);
});

for (const [hiddenMs, carried] of [[undefined, []], [false, ["a"]], [30_000, ["a"]]]) {
  test(`with hiddenMs ${hiddenMs}, a hidden tab has ${carried.length} connections after 20 seconds`, async (t) => {
    document.visibilityState = "hidden";
    t.after(() => delete document.visibilityState);
    const p = page(t, { hiddenMs });
    await p.render({ id: "a" });
    await p.send("a", result("a"));
    await act(() => p.d.tick(10_000, 10_000));
    assert.deepEqual([p.d.carried(), p.texts()], [carried, ["live a"]]);
  });
}

test("another query never renders the former result", async (t) => {
  const p = page(t);
  await p.render({ id: "a" });
  await p.send("a", result("a"));
  p.renders.length = 0;
  await p.render({ id: "b" });
  await p.send("b", result("b"));
  await p.render(null);
  assert.deepEqual([[...new Set(p.renders)], p.d.carried()], [["loading", "live b", "idle"], []]);
});

test("a component sees a 429 of its connection and of its query", async (t) => {
  const refusals = [problem(429)];
  const p = page(t, { reply: () => refusals.pop() });
  await p.render({ id: "a" }, { id: "b" });
  assert.deepEqual(p.texts(), ["retrying 429", "retrying 429"]);
  await act(() => p.d.tick(1000, 250));
  await p.send("a", result("a"));
  await p.send("b", result("b") + ends(429));
  assert.deepEqual(p.texts(), ["live a", "retrying 429 b"]);
  await p.send("a", ends(404));
  await p.send("b", result("b"));
  assert.deepEqual(p.texts(), ["failed 404", "live b"]);
});

test("a mounted component follows a logout and the next login", async (t) => {
  let key = "ann";
  const p = page(t, { token: () => key, reply: () => (key ? undefined : problem(401)) });
  const become = (user) => act(() => ((key = user), p.d.api.credentialChanged(), p.d.tick(1000)));
  await p.render({ filter: {} });
  await p.send("orders", result("a"));
  await become(null);
  assert.deepEqual(p.texts(), ["failed 401"]);
  await become("bob");
  await p.send("orders", result("b"));
  assert.deepEqual(p.texts(), ["live b"]);
});

test("neither a renewal nor another user is an error", async (t) => {
  let key = "ann";
  const p = page(t, { token: () => key });
  await p.render({ id: "a" });
  await p.send("a", result("a") + ends(401));
  assert.deepEqual(p.texts(), ["live a"]);
  await act(() => p.d.tick(1000));
  key = "bob";
  await p.send("a", result("a"));
  assert.deepEqual(p.texts(), ["loading"]);
});

test("a server renders without a request, and the browser continues", async (t) => {
  const p = page(t);
  p.container.innerHTML = renderToString(p.tree({ id: "a" }, null));
  await p.d.tick();
  assert.deepEqual([p.texts(), p.d.requests], [["loading", "idle"], []]);
  await act(() => (p.root = hydrateRoot(p.container, p.tree({ id: "a" }, null), { onRecoverableError: assert.fail })));
  await act(() => p.d.tick());
  await p.send("a", result("a"));
  assert.deepEqual(p.texts(), ["live a", "idle"]);
});

test("keepPrevious keeps the entries only for the next query of the same view", async (t) => {
  const p = page(t);
  p.props = { keepPrevious: true };
  await p.render({ sort: ["n"], limit: 1 });
  await p.send("orders", result("a"));
  p.renders.length = 0;
  await p.render({ sort: ["n"], limit: 2 });
  await p.render({ sort: ["n"], limit: 3 });
  await p.send("orders", result("a", "b"));
  assert.deepEqual([...new Set(p.renders)], ["loading a", "live a b"]);
  await p.render({ id: "c" });
  await p.send("c", result());
  assert.deepEqual(p.texts(), ["live"]);
  await p.send("c", result("c"));
  await p.render(null);
  await p.render({ id: "d" });
  assert.deepEqual(p.texts(), ["loading"]);
  await p.send("d", result("d"));
  p.props.view = "customers";
  await p.render({ id: "d" });
  assert.deepEqual(p.texts(), ["loading"]);
});

for (const moment of ["before", "after"]) {
  test(`keepPrevious drops the entries if the user changes ${moment} the query`, async (t) => {
    let key = "ann";
    const p = page(t, { token: () => key });
    p.props = { keepPrevious: true };
    await p.render({ id: "a" });
    await p.send("a", result("a"));
    if (moment === "before") key = "bob";
    await p.render({ id: "b" });
    if (moment === "after") await act(() => ((key = "bob"), p.d.api.credentialChanged(), p.d.tick()));
    assert.deepEqual(p.texts(), ["loading"]);
  });
}
