import assert from "node:assert/strict";
import { test } from "node:test";
import { positionToken, tokenQuery } from "../dist/index.js";

test("the token is the one value of the query", async () => {
  const db = { query: (sql) => Promise.resolve({ rows: sql === tokenQuery ? [{ token: "xid:7" }] : [] }) };
  assert.equal(await positionToken(db), "xid:7");
  await assert.rejects(positionToken({ query: () => Promise.resolve({ rows: [] }) }), TypeError);
});
