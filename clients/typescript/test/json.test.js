import assert from "node:assert/strict";
import { test } from "node:test";
import { parseJson } from "../dist/index.js";
import { random, rounds } from "./helpers.js";

test("numbers stay numbers unless they would be rounded", () => {
  const kept = ["0", "-0", "19.90", "9007199254740991", "-9007199254740991", "199.4000000000000000", "0.30000000000000004", "1e+20",
    "1.7976931348623157e+308", "5e-324", "9.999999999999999e+22", "0e999", "0.0000000000000000000000"];
  for (const text of kept) assert.equal(parseJson(text), Number(text), text);
  const quoted = ["9007199254740992", "9007199254740993", "-9223372036854775808", "100000000000000000000.00", "33.3333333333333333",
    "0.1000000000000000055511", "1e400", "-1E+400", "1e-400", "3e-324", "9.007199254740993e15"];
  for (const text of quoted) assert.equal(parseJson(text), text);
});

test("strings, keys and __proto__ are as with JSON.parse", () => {
  const text = String.raw`{"a\\":"12345678901234567890","__proto__":{"x":1},"b\"12345678901234567890\"":["\\\"1e400",12345678901234567890]}`;
  assert.deepEqual(parseJson(text), JSON.parse(text.replace("12345678901234567890]", '"12345678901234567890"]')));
  const long = '\\"'.repeat(2e6);
  assert.equal(parseJson(`["${long}",1e400]`)[1], "1e400");
});

test("invalid JSON is refused", () => {
  for (const text of ['["12345678901234567890', "012345678901234567890", "12345678901234567890.", "[12345678901234567890 1]", "--12345678901234567890"]) {
    assert.throws(() => parseJson(text), SyntaxError, text);
  }
});

// The judge: a decimal as a fraction of two BigInts.
function fraction(text) {
  const [, whole, decimals = "", exponent = "0"] = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/.exec(text);
  const shift = BigInt(exponent) - BigInt(decimals.length);
  return shift < 0n ? [BigInt(whole + decimals), 10n ** -shift] : [BigInt(whole + decimals) * 10n ** shift, 1n];
}

function sameValue(a, b) {
  const [[p, q], [r, s]] = [fraction(a), fraction(b)];
  return p * s === r * q;
}

test("random decimals are numbers exactly if that loses nothing", (t) => {
  const next = random(t);
  const digits = (n) => Array.from({ length: n }, () => (next(3) ? next(10) : 0)).join("");
  for (let i = 0; i < rounds; i++) {
    const text = (next(2) ? "-" : "") + (next(4) ? 1 + next(9) + digits(next(19)) : "0") + (next(3) ? `.${digits(1 + next(19))}` : "");
    const value = Number(text);
    const safe = Math.abs(value) <= Number.MAX_SAFE_INTEGER && sameValue(text, String(value));
    assert.deepEqual(parseJson(`{"s":"${text}","n":[${text}]}`), { s: text, n: [safe ? value : text] });
  }
});

test("random doubles in the form of Postgres are numbers", (t) => {
  const next = random(t);
  for (let i = 0; i < rounds; i++) {
    const [value] = new Float64Array(Uint32Array.of(next(2 ** 32), next(2 ** 32)).buffer);
    if (Number.isFinite(value)) assert.equal(parseJson(value.toExponential()), value);
    const small = next(2 ** 32) / (1 + next(1e6));
    assert.equal(parseJson(String(small)), small);
  }
});
