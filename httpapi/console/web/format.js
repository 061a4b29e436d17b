// Numbers, times and values as text.

export const number = (n) => (n ?? 0).toLocaleString("en", { maximumFractionDigits: n < 10 ? 1 : 0 });

export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? "" : "s"}`;

/** Returns a number with a unit of the API, which is in the plural. */
export const measure = (n, units = "") => `${number(n)} ${n === 1 ? units.replace(/(?<=ch)es$|s$/, "") : units}`;

export const sum = (list, name) => list.reduce((total, item) => total + (item[name] ?? 0), 0);

export function bytes(n) {
  const power = Math.min(4, Math.floor(Math.log2(n || 1) / 10));
  return `${number(n / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function duration(seconds) {
  if (seconds < 1) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 90) return `${number(seconds)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 36 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} d`;
}

export const secondsBetween = (from, to) => (new Date(to) - new Date(from)) / 1000;

export function ago(time) {
  const seconds = secondsBetween(time, Date.now());
  return seconds < 2 ? "just now" : `${duration(Math.round(seconds))} ago`;
}

/** Returns the browser's offset from UTC at a date, such as "+01:00", or "" if it has none. */
function offsetAt(date) {
  const minutes = date.getTimezoneOffset();
  return minutes ? (minutes < 0 ? "+" : "-") + new Date(Math.abs(minutes) * 60e3).toISOString().slice(11, 16) : "";
}

const today = () => new Date().toLocaleDateString("sv"); // the Swedish locale has the form of ISO 8601

/** Returns a local time with its zone, and with its date unless that is today. */
export function clock(time) {
  const date = new Date(time);
  return `${date.toLocaleString("sv").replace(`${today()} `, "")} UTC${offsetAt(date)}`;
}

const typedTime = /^(\d{4}-\d\d-\d\d)?[ T]?(?:(\d\d?):(\d\d)(:[\d.]+)?)? ?(Z|UTC)?([+-]\d\d(?::\d\d)?)?$/;

/** Completes a time such as "3:15", or one that clock has returned, to the form of the API. Other text stays as it is. */
export function moment(text) {
  const [, day, hour, minute = "00", second = ":00", utc, offset] = text.trim().match(typedTime) ?? [];
  if (!day && !hour) return text.trim();
  const local = `${day ?? today()}T${(hour ?? "").padStart(2, "0")}:${minute}${second}`;
  return local + (offset?.padEnd(6, ":00") || (!utc && offsetAt(new Date(local))) || "Z");
}

/** Reports whether a JSON value is an object or a list. */
export const isNested = (value) => typeof value === "object" && value !== null && !JSON.isRawJSON?.(value);

/** Returns a JSON value as text, a string without quotes. */
export const plain = (value) => (typeof value === "string" ? value : JSON.stringify(value ?? null));

export const clip = (text, length) => (text.length > length ? `${text.slice(0, length - 1)}…` : text);

export const tableName = (table) => table.replace(/^public\./, "");

/** Reports whether a path in a document, such as items[0].qty, is outer or lies inside it. */
export const within = (path, outer) => path === outer || path.startsWith(`${outer}.`) || path.startsWith(`${outer}[`);
