import { html, useRef } from "../lib/preact-htm.min.js";
import { query, request } from "../api.js";
import { clip, clock, moment, plain } from "../format.js";
import { useResource } from "../hooks.js";
import { go, link, submit } from "../route.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { eventLink, eventsShown, newestEvents, oldestEvents } from "../parts/journal.js";
import { Card, Field, Notes, Page, Table } from "../parts/layout.js";
import { CutOff, Loaded, Loading } from "../parts/states.js";

const columns = [
  { title: "Type", cell: (e) => html`<a href=${eventLink(e.event_id, e.offset)}>${e.event_type}</a>` },
  { title: "Time", cell: (e) => clock(e.timestamp) },
  { title: "Subject", cell: (e) => html`<code>${clip(e.subject ?? "", 44)}</code>` },
  {
    title: "Changed",
    cell: (e) =>
      e.data?.after && Array.isArray(e.data.changed) ? clip(e.data.changed.map(plain).join(", "), 40) : null,
  },
  { title: "Correlation", cell: (e) => e.correlation_id && clip(e.correlation_id, 24) },
];

const isWord = (text) => /^[^.*]+$/.test(text);

/** Returns "orders.*" for "orders", if that word only begins the names of types. Other types stay as they are. */
async function completedType(type) {
  if (!isWord(type)) return type;
  // If the daemon does not answer, the list of events shows that.
  const { types } = await request("GET", "/v1/event-types").catch(() => ({ types: [] }));
  const names = types.map((known) => known.type);
  return !names.includes(type) && names.some((name) => name.startsWith(`${type}.`)) ? `${type}.*` : type;
}

/** Opens the events that the form selects. A table without a schema is in public. */
async function applyFilter(values) {
  const [type, table] = [await completedType(values.type.trim()), values.table.trim()];
  go(["events"], { ...values, from: moment(values.from), type, table: isWord(table) ? `public.${table}` : table });
}

/** The newest events as they happen, or the events from a time on. */
export function Events({ params, status }) {
  const filter = Object.fromEntries(["type", "table", "key", "from"].map((name) => [name, params.get(name)]));
  const flags = Object.entries(filter).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  return html`
    <${Page} title="Events" lead="Row changes and declared events. Open one to see its causes and effects.">
      <form class="row form" onSubmit=${submit(applyFilter)}>
        <${Field} label="From time" name="from" initial=${filter.from} placeholder="03:15 or 2026-01-31 03:15" />
        <${Field} label="Type" name="type" initial=${filter.type} placeholder="order.*" />
        <${Field} label="Table" name="table" initial=${filter.table} placeholder="orders" />
        <${Field} label="Key" name="key" initial=${filter.key} />
        <${Field} label="Content" name="text" initial=${params.get("text")} />
        <button class="primary">Filter</button>
      </form>
      <${Feed} filter=${filter} asked=${Object.fromEntries(params)} journal=${status.journal} />
      <${Commands} of=${[cli("events", "tail", ...flags), curl(`/v1/events/stream${query(filter)}`, "-N")]} />
    <//>`;
}

/** `after` and `before` name the last event of the previous page. `to` is the position at which the list ends. */
function Feed({ filter: { from: time, ...filter }, asked, asked: { text, after, before, to }, journal }) {
  const from = after || time;
  const list = useRef();
  const read = async (signal, shown) => {
    const search = { filter, text, journal, signal };
    if (from) return oldestEvents(search, { from, to }, shown);
    const held = shown?.state !== "searching" && list.current?.querySelector("tbody:hover, tbody:focus-within");
    return shown && held ? { ...shown, held: true } : { ...(await newestEvents(search, before, shown)), held: false };
  };
  const found = useResource(link(["events"], asked), { every: 300, read });
  const content = ({ events, state, next, reached, notes, held }) => {
    const more = [
      from ? "Next page" : "Older events",
      link(["events"], { ...asked, [from ? "after" : "before"]: next }),
    ];
    const footer = {
      searching: html`<${Loading}>Searching ${from ? "later" : "older"} events…<//>`,
      full: html`<${CutOff} more=${more}>A page has ${eventsShown} events.<//>`,
      paused: html`<${CutOff} more=${more}>The search has stopped${reached && ` at ${clock(reached)}`}.<//>`,
      complete: !to && html`<p class="muted">The journal has no ${from ? "later" : "older"} match.</p>`,
    };
    const empty =
      state !== "complete"
        ? "No match so far."
        : to || before
          ? "No event matches."
          : "Waiting for an event that matches…";
    return html`
      <${Notes} notes=${notes} />
      <${Card} title=${from ? "Oldest first" : "Newest first"}
        aside=${to ? `up to position ${to}` : held && !before && "held while you are in the list"}>
        <div ref=${list}><${Table} columns=${columns} rows=${events} keyOf=${(e) => e.offset} empty=${empty} /></div>
        ${footer[state]}
      <//>`;
  };
  return html`
    <${Loaded} from=${found}>${content}<//>
    ${time && found.error?.status === 422 && html`<p class="muted">From time also takes 03:15 or 2026-01-31 03:15.</p>`}`;
}
