import type { Json } from "./envelopes.js";

// A double keeps every number that has at most 15 digits, and at most two in its exponent.
const mayBeRounded = /[\d.]{16}|\d[eE][+-]?\d{3}/;

/**
 * Parses JSON without rounding. A number stays a number if JavaScript prints the same value for it. Any other, and any
 * beyond Number.MAX_SAFE_INTEGER that has no exponent, becomes a string with its original text.
 */
export function parseJson(text: string): Json {
  return JSON.parse(mayBeRounded.test(text) ? quoteInexact(text) : text) as Json;
}

/** Reports whether a value is an object, but not a list. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function quoteInexact(text: string): string {
  // One pattern for whole strings would overflow the stack on long ones.
  const token = /"|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
  let out = "";
  let copied = 0;
  for (let match = token.exec(text); match; match = token.exec(text)) {
    const found = match[0];
    if (found === '"') {
      token.lastIndex = endOfString(text, match.index);
    } else if (mayBeRounded.test(found) && !isExact(found)) {
      out += `${text.slice(copied, match.index)}"${found}"`;
      copied = token.lastIndex;
    }
  }
  return out + text.slice(copied);
}

/** Returns the index after the string that begins at start. */
function endOfString(text: string, start: number): number {
  for (let quote = text.indexOf('"', start + 1); quote >= 0; quote = text.indexOf('"', quote + 1)) {
    let backslashes = 0;
    while (text[quote - backslashes - 1] === "\\") backslashes++;
    if (backslashes % 2 === 0) return quote + 1;
  }
  return text.length;
}

/** The most digits that are needed to print a double. */
const doubleDigits = 17;

function isExact(text: string): boolean {
  const value = Number(text);
  const hasExponent = /[eE]/.test(text);
  if (!Number.isFinite(value) || (!hasExponent && Math.abs(value) > Number.MAX_SAFE_INTEGER)) return false;
  const written = decimalOf(text);
  const isPrintedAs = (printed: string) => {
    const other = decimalOf(printed);
    return other.digits === written.digits && other.exponent === written.exponent;
  };
  if (isPrintedAs(String(value))) return true;
  // Postgres prints some doubles with more digits than JavaScript: 1e23 as 9.999999999999999e+22.
  return hasExponent && written.digits.length <= doubleDigits && isPrintedAs(value.toPrecision(written.digits.length));
}

/** Returns the size of a number as 0.digits times ten to the exponent, without zeros around the digits. */
function decimalOf(text: string): { digits: string; exponent: number } {
  const [mantissa = "", exponent = "0"] = text.replace(/^-/, "").split(/[eE]/);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const all = whole + fraction;
  const first = all.search(/[1-9]/);
  if (first < 0) return { digits: "", exponent: 0 };
  let end = all.length;
  while (all[end - 1] === "0") end--;
  return { digits: all.slice(first, end), exponent: Number(exponent) + whole.length - first };
}
