import assert from "node:assert/strict";
import { test } from "node:test";
import { filterText } from "../dist/filter.js";

test("conditions", () => {
  for (const [filter, want] of [
    [{}, ""],
    [{ a: "x", b: [1, 2n, true] }, '"a":"x" "b":"1","2","true"'],
    [{ a: String.raw`x" b:"y\*,` }, String.raw`"a":"x\" b:\"y\\*,"`],
    [{ '-a "b"': "" }, String.raw`"-a \"b\"":""`],
    [{ a: { gt: 1, gte: 2, lt: 3, lte: new Date(0) } }, '"a">"1" "a">="2" "a"<"3" "a"<="1970-01-01T00:00:00.000Z"'],
    [{ a: { prefix: "A*" }, b: { exists: true }, c: { exists: false } }, '"a":"A*"* "b":* -"c":*'],
    [{ a: { not: "x" }, b: { not: [1, 2] }, c: { not: { gt: 1 } }, d: { not: { exists: false } } }, '-"a":"x" -"b":"1","2" -"c">"1" "d":*'],
    [[{ a: { eq: "x" } }, { a: { in: ["y"] } }], '"a":"x" "a":"y"'],
    [{ a: { contains: '%, "' }, b: { not: { contains: "x" } } }, String.raw`"a"~"%, \"" -"b"~"x"`],
    [{ a: [] }, '"a":* -"a":*'],
    [{ a: { not: [] } }, ""],
  ]) {
    assert.equal(filterText(filter), want);
  }
});

test("a condition is never dropped", () => {
  const wrong = [undefined, null, {}, { gt: undefined }, { like: "x" }, { constructor: 1 }, { exists: "no" }, { in: "ab" }, [null], new Array(1), [["x"]],
    { not: { gt: 1, lt: 2 } }, new Date(NaN), new Set(["x"])];
  for (const condition of wrong) assert.throws(() => filterText({ a: condition }), { name: "TypeError", message: /^filter a: / });
  for (const filter of ["a:x", null, [undefined], new Map([["a", "x"]])]) assert.throws(() => filterText(filter), TypeError);
});

test("groups and elements", () => {
  for (const [filter, want] of [
    [{ a: 1, or: [{ b: 2, c: 3 }, { b: { exists: false } }] }, '"a":"1" ("b":"2" "c":"3" | -"b":*)'],
    [{ nor: [[{ a: 1 }, { a: 2 }], { or: [{ "(b|": ") | {c}" }] }] }, '-("a":"1" "a":"2" | ("(b|":") | {c}"))'],
    [[{ a: { some: { k: 1, v: 2 } } }, { a: { not: { some: { or: [{ k: 3 }, { v: 4 }] } } } }], '"a"{"k":"1" "v":"2"} -"a"{("k":"3" | "v":"4")}'],
    [{ or: [1, new Date(0)], nor: { gt: 1 }, some: 2 }, '"or":"1","1970-01-01T00:00:00.000Z" "nor">"1" "some":"2"'],
    [{ or: [] }, '"or":* -"or":*'],
  ]) {
    assert.equal(filterText(filter), want);
  }
  for (const inner of [{}, [], "b:1", undefined]) {
    for (const filter of [{ or: [{ a: 1 }, inner] }, { a: { some: inner } }]) assert.throws(() => filterText(filter), TypeError);
  }
});
