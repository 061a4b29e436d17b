import assert from "node:assert/strict";
import { test } from "node:test";

import { searchClient } from "../dist/instantsearch/index.js";
import { answer, deferred, problem, scripted, settle } from "./helpers.js";

const tags = { highlightPreTag: "__ais-highlight__", highlightPostTag: "__/ais-highlight__" };
const auxiliary = { hitsPerPage: 0, page: 0, analytics: false, clickAnalytics: false };

const found = (members = {}) => answer({ total: 0, exact: true, documents: [], took_ms: 1.4, ...members });
const facet = (field, counts, other = 0) => ({ field, values: Object.entries(counts).map(([value, count]) => ({ value, count })), other });

/** Returns an adapter whose daemon is scripted. `search` takes the parameters of each request, and returns the results. */
function adapter(replies = () => found(), options = {}) {
  const { api, requests } = scripted(replies, { waitFor: "writes", token: "jwt" });
  const client = searchClient(api, { products: { ranges: ["price"], ...options } });
  const search = async (...all) => (await client.search(all.map((params) => ({ indexName: "products", params })))).results;
  const values = async (facetQuery, params = {}) =>
    (await client.search([{ type: "facet", facet: "brand", indexName: "products", params: { facetQuery, maxFacetHits: 2, ...params } }])).results[0].facetHits;
  return { api, client, requests, search, values };
}

/** Makes the test run in a page. */
function inPage(t) {
  globalThis.document = {};
  t.after(() => delete globalThis.document);
}

test("a request becomes a search with the credential and the token", async () => {
  const documents = [{ id: "7", document: { name: "Lamp" } }];
  const stats = [{ field: "price", count: 2, min: 1.5, max: 9 }];
  const { api, client, requests } = adapter([found({ total: 41, documents, facets: [facet("brand", { A: 41 })], stats, corrected: "lamp" })], { meaning: 0.5 });
  api.wrote("0/5");
  const params = { query: "lmap", page: 2, hitsPerPage: 5, facets: ["brand", "price"], maxValuesPerFacet: 7, restrictSearchableAttributes: ["name"] };
  const [result] = (await client.search([{ indexName: "products:-price,id", params }])).results;
  assert.equal(requests[0].path, "/v1/views/products/search");
  assert.equal(requests[0].headers.get("Authorization"), "Bearer jwt");
  assert.deepEqual(requests[0].query, {
    text: "lmap", prefix: "true", in: "name", meaning: "0.5", sort: "-price,id", facets: "brand", facet_size: "7", stats: "price",
    size: "5", page: "3", highlight: "true", exact_total: "true", approximate: "true", after: "0/5",
  });
  assert.deepEqual(result, {
    index: "products:-price,id", query: "lmap", params: "", nbHits: 41, exhaustiveNbHits: true, page: 2, nbPages: 9, hitsPerPage: 5,
    exhaustiveFacetsCount: true, exhaustive: { nbHits: true, facetsCount: true },
    hits: [{ name: "Lamp", objectID: "7", _highlightResult: { name: { value: "Lamp", matchLevel: "none", matchedWords: [] } } }],
    facets: { brand: { A: 41 }, price: {} }, facets_stats: { price: { count: 2, min: 1.5, max: 9 } },
    processingTimeMS: 1, lanternist: { corrected: "lamp" },
  });
});

test("attributesToRetrieve selects fields", async () => {
  const { search, requests } = adapter();
  await search({ attributesToRetrieve: ["objectID", "name", "brand.name"] }, { attributesToRetrieve: ["name", "*"] });
  assert.deepEqual(requests.map((r) => r.query.fields), ["name,brand.name", undefined]);
  await assert.rejects(search({ attributesToRetrieve: [] }), /want at least one path/);
});

test("only the pages that the daemon reaches are offered", async () => {
  const [result] = await adapter([found({ total: 100_000 })]).search({ hitsPerPage: 30 });
  assert.equal(result.nbPages, 333);
});

test("filters are translated, and their values stay values", async () => {
  for (const [params, filter] of [
    [{ facetFilters: ["tags:a", "tags:b", ["brand:A", 'brand:B:" *']] }, '"tags":"a" "tags":"b" "brand":"A","B:\\" *"'],
    [{ facetFilters: ["t:-x", "t:\\-5", "t:-\\-6", "t:", []] }, '-("t":"x") "t":"-5" -("t":"-6") "t":""'],
    [{ facetFilters: [["a:1", "b:2", "a:-3"]] }, '("a":"1" | "b":"2" | -("a":"3"))'],
    [{ numericFilters: ["price>=-1.5", ["n=1", "n!=2"], "price < 9"] }, '"price">="-1.5" ("n":"1" | -("n":"2")) "price"<"9"'],
    [{ filters: 'a:true AND (b:"x \\"y\\" AND" OR n:1 TO 2) AND NOT n<=3' }, '"a":"true" ("b":"x \\"y\\" AND" | "n">="1" "n"<="2") -("n"<="3")'],
    [{ filters: "a.b:'x y' OR a.b:z", facetFilters: ["c:1"] }, '"a.b":"x y","z" "c":"1"'],
    [{ numericFilters: "temp:-5 TO 7", facetFilters: "a:b", tagFilters: [] }, '"a":"b" "temp">="-5" "temp"<="7"'],
    [{ filters: " ", tagFilters: "", userToken: undefined }, undefined],
  ]) {
    const { search, requests } = adapter();
    await search(params);
    assert.equal(requests[0].query.filter, filter);
  }
});

test("DynamicWidgets gets a facet for each key, and hits get their pins", async () => {
  const facets = [facet("attrs.*", { fit: 2, cloth: 1 }), facet("brand", { A: 2 }), facet("attrs.fit", { slim: 2 }), facet("attrs.cloth", { linen: 1 })];
  const options = { facets: ["attrs.*", "brand"], pin: (text) => (text === "shirt" ? [7, "a,b"] : []), onlyMatching: "variants" };
  const { search, requests } = adapter([found({ facets })], options);
  const [result] = await search({ query: "shirt", facets: ["*"] });
  assert.deepEqual(requests[0].url.searchParams.getAll("pin"), ["7", "a,b"]);
  assert.deepEqual([requests[0].query.facets, requests[0].query.only_matching], ["attrs.*,brand", "variants"]);
  assert.deepEqual(result.facets, { brand: { A: 2 }, "attrs.fit": { slim: 2 }, "attrs.cloth": { linen: 1 } });
  assert.deepEqual(result.renderingContent.facetOrdering.facets.order, ["attrs.fit", "attrs.cloth", "brand"]);
});

test("what cannot be served is refused before any request", async () => {
  const { api, client, search, requests } = adapter();
  for (const [params, message] of [
    [{ aroundLatLng: "1,2", distinct: true }, /does not support aroundLatLng, distinct/],
    [{ clickAnalytics: true }, /does not support clickAnalytics/],
    [{ facets: ["*"] }, /needs the option facets/],
    [{ maxValuesPerFacet: 1001 }, /maxValuesPerFacet is 1001; want a whole number from 1 to 1000/],
    [{ facetQuery: "a", tagFilters: ["new"] }, /does not support tagFilters, facetQuery/],
    [{ attributesToRetrieve: ["*", "-secret"] }, /cannot exclude a path/],
    [{ facetFilters: ["brand:A<score=2>"] }, /does not support scores/],
    [{ filters: 5 }, /filters: want a string/],
    [{ facetFilters: ["brand"] }, /want attribute:value/],
    [{ facetFilters: [[["a:b"]]] }, /facetFilters: want a list/],
    [{ numericFilters: ["price"] }, /want a comparison/],
    [{ filters: "a:1 b:2" }, /want AND before "b"/],
    [{ filters: "(a:1 AND b:2) OR c:3" }, /want OR or "\)" before "AND"/],
    [{ filters: 'a:"open' }, /want a value/],
    [{ filters: "a:1 AND" }, /want an attribute at the end/],
    [{ filters: "sale" }, /want a colon or a comparison/],
  ]) {
    await assert.rejects(search({}, params), message);
  }
  await assert.rejects(search({ filters: "objectID:2" }), /cannot use objectID/);
  await assert.rejects(client.search([{ indexName: "products:" }]), /want a view, or a view with a sort/);
  await assert.rejects(client.search([{ indexName: "products", typoTolerance: false }]), /does not support typoTolerance/);
  await assert.rejects(client.search([{ indexName: "products", params: "query=a" }]), /params: want an object/);
  await assert.rejects(client.search([{ indexName: "products", type: "rule" }]), /want default or facet/);
  await assert.rejects(client.search([{ indexName: "products" }], { headers: {} }), /does not support headers/);
  await assert.rejects(client.search({ requests: [] }), /want a list of requests/);
  assert.throws(() => searchClient(api, { ranges: ["price"] }), /want options by view/);
  assert.throws(() => searchClient(api, { products: { range: [] } }), /unknown option "range"/);
  assert.equal(requests.length, 0);
});

test("an error of the daemon reaches InstantSearch", async () => {
  await assert.rejects(adapter([problem(422, { detail: "no field colour" })]).search({}), /no field colour/);
});

test("the counts of alternatives need no further request", async () => {
  const facets = [facet("brand", { A: 2, B: 5 }), facet("tags", { x: 2 })];
  const { search, requests } = adapter([found({ total: 2, facets, stats: [{ field: "price", count: 3, min: 1, max: 8 }] })]);
  const [, brands, prices] = await search(
    { facets: ["brand", "price", "tags"], facetFilters: ["tags:x", ["brand:A"]], numericFilters: ["price>=2", "price<=7"] },
    { ...auxiliary, facets: "brand", facetFilters: ["tags:x"], numericFilters: ["price>=2", "price<=7"] },
    { ...auxiliary, facets: "price", facetFilters: ["tags:x", ["brand:A"]] },
  );
  assert.deepEqual(requests.map((r) => r.query.ignore_own_filter), ["brand,price"]);
  assert.deepEqual([brands.facets, brands.facets_stats], [{ brand: { A: 2, B: 5 } }, {}]);
  assert.equal(prices.facets_stats.price.max, 8);
});

test("requests that ignore_own_filter would answer wrongly stay apart", async () => {
  const main = { facets: ["brand", "top"], facetFilters: [["brand:A"]] };
  for (const requests of [
    [{ ...main, filters: "NOT brand:Z" }, { ...auxiliary, facets: "brand", filters: "NOT brand:Z" }],
    [{ ...main, facetFilters: ["brand:A"] }, { ...auxiliary, facets: "brand" }],
    [main, { ...auxiliary, facets: "top" }],
    [main, { ...auxiliary, facets: "brand", query: "other" }],
    [main, { facets: ["brand"] }],
  ]) {
    const made = adapter();
    await made.search(...requests);
    assert.deepEqual(made.requests.map((r) => r.query.ignore_own_filter), [undefined, undefined]);
  }
});

test("estimated counts are not exhaustive", async () => {
  const { search } = adapter([found({ exact: false, approximate: true }), found({ exact: true })]);
  for (const whole of [false, true]) {
    const [{ exhaustive, exhaustiveNbHits, exhaustiveFacetsCount }] = await search({ facets: ["brand"] });
    assert.deepEqual([exhaustive, exhaustiveNbHits, exhaustiveFacetsCount], [{ nbHits: whole, facetsCount: whole }, whole, whole]);
  }
});

test("highlights have whole values, in the shape of the document", async () => {
  const filler = "and so on ".repeat(12);
  const document = { name: `<b>Lamp</b> &amp; "it's"`, tags: ["clamp", null, "lamp"], parts: [{ n: 5 }], long: `${filler}a lamp, ${filler}one lamp.` };
  const highlight = {
    name: ["&lt;b&gt;<em>Lamp</em>&lt;/b&gt; &amp;amp; &#34;it&#39;s&#34;"],
    tags: ["<em>lamp</em>"],
    long: ["on a <em>lamp</em>, and", "one <em>lamp</em>."],
  };
  const marked = async (params) => {
    const [{ hits }] = await adapter([found({ documents: [{ id: "1", document, highlight }] })]).search({ query: "lamp", ...params });
    return JSON.parse(JSON.stringify(hits[0]._highlightResult, (_, v) => v.value?.replace(/__\/?ais-highlight__/g, "|") ?? v));
  };
  assert.deepEqual(await marked(tags), {
    name: `<b>|Lamp|</b> &amp; "it's"`, tags: ["clamp", "", "|lamp|"], parts: [{ n: "5" }], long: `${filler}a |lamp|, ${filler}one |lamp|.`,
  });
  // Without its placeholders, InstantSearch escapes nothing.
  assert.deepEqual(await marked({ attributesToHighlight: ["name", "parts.n"] }), {
    name: "&lt;b&gt;<em>Lamp</em>&lt;/b&gt; &amp;amp; &quot;it&#39;s&quot;", parts: [{ n: "5" }],
  });
});

test("the search of a list ignores case and accents", async () => {
  const { values, requests } = adapter(() => found({ facets: [facet("brand", { Oak: 9, "<Große> Café": 3, "Søren": 2, Soren: 1, Sorel: 1 })] }));
  assert.deepEqual(await values("SSE> cafe", { query: "lamp", facetFilters: ["tags:x"] }), [
    { value: "<Große> Café", highlighted: "&lt;Gro<em>ße&gt; Café</em>", count: 3 },
  ]);
  assert.deepEqual(requests.map((r) => r.query), [{ text: "lamp", prefix: "true", filter: '"tags":"x"', facets: "brand", facet_size: "1000", size: "0" }]);
  assert.deepEqual((await values("sör")).map((hit) => hit.value), ["Søren", "Soren"]);
});

test("the search of a long list misses no value", async () => {
  const frequent = () => found({ facets: [facet("brand", { Oak: 9, Oakline: 8, Globex: 7 }, 500)] });
  const enough = adapter([frequent]);
  assert.equal((await enough.values("oak")).length, 2);

  const narrowed = adapter([frequent, found({ facets: [facet("brand", { Globex: 7, Oak: 2, Adobe: 1 })] })]);
  assert.deepEqual((await narrowed.values("obe")).map((hit) => hit.value), ["Globex", "Adobe"]);
  assert.equal(narrowed.requests[1].query.filter, '"brand"~"obe"');

  await assert.rejects(adapter([frequent, problem(422, { detail: "list it in contains" })]).values("obe"), /list it in contains/);
  await assert.rejects(adapter([frequent, frequent]).values("obe"), /over 1000 values/);
});

test("a later search cancels none, because it may be that of another widget", async (t) => {
  inPage(t);
  const slow = deferred();
  const { search, values } = adapter([() => slow.promise, found({ total: 3 }), found()]);
  const first = search({ query: "lamp" });
  await settle();
  assert.equal((await search({ query: "" }))[0].nbHits, 3);
  await values("a");
  slow.resolve(found({ total: 5 }));
  assert.equal((await first)[0].nbHits, 5);
});

test("parameters may stand beside params", async () => {
  const { client, requests } = adapter();
  await client.search([{ indexName: "products", type: "default", query: "lamp", hitsPerPage: 3, params: { page: 1 } }]);
  assert.deepEqual([requests[0].query.text, requests[0].query.size, requests[0].query.page], ["lamp", "3", "2"]);
});

test("a facet has no empty value, and keeps a chosen one", async () => {
  const { search } = adapter([found({ facets: [facet("tags", { "": 4, new: 2 })] })]);
  const [result] = await search({ facets: ["tags"], facetFilters: ["tags:new", "tags:sale", "tags:-old"], filters: "tags:hidden" });
  assert.deepEqual(result.facets, { tags: { new: 2, sale: 0 } });
});

test("a pasted text is cut to the limits", async () => {
  for (const [query, text] of [
    ["lamp ".repeat(128), "lamp ".repeat(128)], ["a-b ".repeat(100), "a-b ".repeat(64)], ["灯".repeat(200), "灯".repeat(128)],
    ["é".repeat(5000), "é".repeat(1024)],
  ]) {
    const { search, requests } = adapter();
    const [result] = await search({ query });
    assert.deepEqual([requests[0].query.text, result.query, result.lanternist.notes?.length], [text, query, text === query ? undefined : 1]);
  }
});

test("a wrong page of a URL is corrected or empty", async () => {
  for (const [params, page, size] of [[{ page: -2 }, "1", "20"], [{ page: NaN }, "1", "20"], [{ page: 599 }, undefined, "0"], [{ hitsPerPage: "9999" }, "1", "1000"]]) {
    const { search, requests } = adapter([found({ total: 50 })]);
    assert.equal((await search(params))[0].nbHits, 50);
    assert.deepEqual([requests[0].query.page, requests[0].query.size], [page, size]);
  }
});

test("a value that its field cannot have matches nothing", async () => {
  const daemon = () => {
    const made = adapter(() => (/abc|typo/.test(made.requests.at(-1).query.filter) ? problem(422, { detail: "refused" }) : found()));
    return made;
  };
  for (const [params, filter] of [
    [{ facetFilters: ["a:1", ["rating:abc", "rating:4"]] }, '"a":"1" "rating":"4"'],
    [{ facetFilters: ["a:1", "rating:-abc"] }, '"a":"1"'],
    [{ numericFilters: ["rating>=abc"] }, '-("rating":*) "rating":*'],
  ]) {
    const { search, requests } = daemon();
    await search(params);
    assert.equal(requests.at(-1).query.filter, filter);
  }
  for (const params of [{ facetFilters: ["typo:1"] }, { filters: "rating:abc" }]) await assert.rejects(daemon().search(params), /refused/);
});

test("17 facets are two searches", async () => {
  const names = Array.from({ length: 17 }, (_, i) => `f${i}`);
  const { search, requests } = adapter([found({ total: 2, facets: [facet("f0", { a: 2 })] }), found({ facets: [facet("f16", { b: 2, c: 1 })] })]);
  const [main, last] = await search({ facets: names, facetFilters: [["f16:b"]] }, { ...auxiliary, facets: "f16" });
  assert.deepEqual(requests.map(({ query }) => [query.facets, query.size, query.ignore_own_filter]), [[names.slice(0, 16).join(), "20", undefined], ["f16", "0", "f16"]]);
  assert.deepEqual([main.nbHits, main.facets.f0, last.facets], [2, { a: 2 }, { f16: { b: 2, c: 1 } }]);
});

test("a superseded search of a list gets the newest answer", async (t) => {
  inPage(t);
  const { values, requests } = adapter([() => deferred().promise, found({ facets: [facet("brand", { Oak: 1, Obi: 1 })] })]);
  const first = values("o");
  await settle();
  assert.deepEqual(await values("oa"), await first);
  assert.equal(requests[0].signal.aborted, true);
});

test("on a server, no search cancels that of another visitor", async () => {
  const slow = deferred();
  const { values } = adapter([() => slow.promise, found()]);
  const first = values("a");
  await settle();
  await values("b");
  slow.resolve(found({ facets: [facet("brand", { Oak: 5 })] }));
  assert.equal((await first)[0].count, 5);
});
