// Finds events in the journal. Each call reads for about a second, and continues the result of the call before.
import { query, request } from "../api.js";
import { plain } from "../format.js";
import { link } from "../route.js";

export const eventsShown = 50;
const sliceTime = 1000; // milliseconds of one call
const searchTime = 20000; // milliseconds of all calls for one page
const batchSize = 65536n; // an offset is the number of a batch, then 16 bits for the place in it

/** Returns the offset of a number, or of a place such as "65537-1". */
const offsetOf = (value) => BigInt(plain(value).split("-")[0]);

const indexOf = (place) => Number(place.split("-")[1] ?? 0);

const precedes = (a, b) => (offsetOf(a) === offsetOf(b) ? indexOf(a) < indexOf(b) : offsetOf(a) < offsetOf(b));

/** Returns a value for the parameter from. A search with it begins with the event at the offset. */
export const justBefore = (offset) => `${offsetOf(offset) - 1n}-end`;

/** Returns the address of an event. Most ids do not say where their event is, so the address does. */
export const eventLink = (id, offset) => link(["events", id], { from: justBefore(offset) });

/**
 * @typedef {{filter: object, text?: string, journal: object, signal: AbortSignal}} Search
 * @typedef {{events: object[], state: "searching" | "full" | "paused" | "complete", next: string, notes?: string[],
 *   reached?: string}} Found
 * With the states full and paused, the next page begins at next. A paused search has reached that time.
 */

async function readPage({ filter, text, signal }, range) {
  const page = await request("GET", `/v1/events${query({ ...filter, ...range })}`, { signal });
  const matches = (event) => !text || JSON.stringify(event).toLowerCase().includes(text.toLowerCase());
  return { ...page, events: page.events.filter(matches), ended: page.done || page.next === range.cursor };
}

/** Adds the state to a result. */
async function conclude({ signal }, found, ended, from) {
  if (found.events.length >= eventsShown) {
    const events = found.events.slice(0, eventsShown);
    return { ...found, events, state: "full", next: events.at(-1).offset };
  }
  if (ended || found.spent < searchTime) return { ...found, state: ended ? "complete" : "searching" };
  found.reached ??= (await readPage({ signal }, { from, limit: 1 })).events[0]?.timestamp;
  return { ...found, state: "paused" };
}

/** @returns {Promise<Found>} the first events of a range, the oldest first */
export async function oldestEvents(search, { from, to }, before = { events: [], spent: 0 }) {
  const head = offsetOf(search.journal.head);
  if (["full", "paused"].includes(before.state) || (before.state === "complete" && before.head === head)) return before;
  const [began, found] = [Date.now(), { ...before, head }];
  let page;
  do {
    page = await readPage(search, { from, to, cursor: found.next, limit: search.text ? 1000 : eventsShown });
    Object.assign(found, { events: [...found.events, ...page.events], next: page.next, notes: page.notes });
    page.ended ||= page.next.endsWith("-end") && offsetOf(page.next) >= offsetOf(page.head);
  } while (!page.ended && found.events.length < eventsShown && Date.now() - began < sliceTime);
  found.spent = page.ended ? 0 : found.spent + Date.now() - began;
  return conclude(search, found, page.ended, found.next);
}

/** Reads ever larger ranges below found.bottom, down to the offset floor. The API reads only forwards. */
async function descend(search, found, floor, last) {
  const began = Date.now();
  while (found.bottom > floor && found.events.length < eventsShown && Date.now() - began < sliceTime) {
    const [started, to, lower] = [
      Date.now(),
      found.bottom,
      (found.bottom / batchSize - found.batches) * batchSize - 1n,
    ];
    const bottom = lower > floor ? lower : floor;
    const inRange = ({ offset }) => offsetOf(offset) <= to && (!last || precedes(offset, last));
    let [events, page] = [[], {}];
    do {
      page = await readPage(search, { from: `${bottom}-end`, to, cursor: page.next, limit: 1000 });
      events = [...events, ...page.events.filter(inRange)].slice(-eventsShown);
    } while (!page.ended);
    const batches = found.batches * (Date.now() - started < sliceTime / 2 ? 2n : 1n);
    const spent = found.spent + Date.now() - started;
    found = { ...found, events: [...found.events, ...events.reverse()], notes: page.notes, bottom, batches, spent };
  }
  return found;
}

/** @returns {Promise<Found>} the last events of the journal, or those before the place last, the newest first */
export async function newestEvents(search, last, before) {
  const [floor, top] = [offsetOf(search.journal.first) - 1n, offsetOf(last ?? search.journal.head)];
  let found = before;
  if (top !== before?.top) {
    const known = before?.top < top && before.top > floor ? before.top : floor;
    found = await descend(search, { events: [], top, bottom: top, batches: 16n, spent: 0 }, known, last);
    if (known > floor && found.bottom === known)
      found = { ...before, top, events: [...found.events, ...before.events] };
  }
  if (found.spent < searchTime) found = await descend(search, found, floor, last);
  return conclude(search, { ...found, next: `${found.bottom + 1n}` }, found.bottom <= floor, `${found.bottom}-end`);
}
