import assert from "node:assert/strict";
import { test } from "node:test";
import { EventParser } from "../dist/sse.js";

const lines = ["\ufeffretry: 1234", "", ": comment", "event: put", 'data: {"a":"é😀\u2028"}', "", "data", "data:  two", "id:7", "retry: soon", "other: x", "",
  "event: empty", "", "data:last", "id: a\0", "", "event: put", "data: unfinished", ""];
const want = [
  { type: "put", data: '{"a":"é😀\u2028"}', id: undefined },
  { type: "message", data: "\n two", id: "7" },
  { type: "message", data: "last", id: undefined },
];

for (const end of ["\n", "\r\n", "\r"]) {
  test(`events with ${JSON.stringify(end)} survive every split`, () => {
    const bytes = new TextEncoder().encode(lines.join(end));
    const splits = [Array.from(bytes, (b) => Uint8Array.of(b))];
    for (let at = 0; at <= bytes.length; at++) splits.push([bytes.subarray(0, at), new Uint8Array(), bytes.subarray(at)]);
    for (const chunks of splits) {
      const parser = new EventParser();
      assert.deepEqual(chunks.flatMap((chunk) => parser.push(chunk)), want);
      assert.equal(parser.retryMs, 1234);
    }
  });
}
