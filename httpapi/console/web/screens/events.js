import { html, useContext, useEffect, useRef, useState } from "../lib/preact-htm.min.js";
import { query } from "../api.js";
import { clip, clock, moment, plain } from "../format.js";
import { Live, useStream } from "../hooks.js";
import { go, link, submit } from "../route.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { Card, Failure, Field, Page, Table } from "../parts/layout.js";

const eventsShown = 50;
const batchSize = 65536n; // an offset is the number of a batch, then 16 bits for the place in it

const columns = [
  { title: "Type", cell: (e) => html`<a href=${link(["events", e.event_id])}>${e.event_type}</a>` },
  { title: "Time", cell: (e) => clock(e.timestamp) },
  { title: "Subject", cell: (e) => html`<code>${clip(e.subject ?? "", 44)}</code>` },
  {
    title: "Changed",
    cell: (e) =>
      e.data?.after && Array.isArray(e.data.changed) ? clip(e.data.changed.map(plain).join(", "), 40) : null,
  },
  { title: "Correlation", cell: (e) => e.correlation_id && clip(e.correlation_id, 24) },
];

/** The newest events as they happen, or the events from a time on. */
export function Events({ params, status }) {
  const filter = Object.fromEntries(["type", "table", "key", "from"].map((name) => [name, params.get(name)]));
  const flags = Object.entries(filter).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  return html`
    <${Page} title="Events" lead="Row changes and declared events. Open one to see its causes and effects.">
      <form class="row form" onSubmit=${submit((values) => go(["events"], { ...values, from: moment(values.from) }))}>
        <${Field} label="From time" name="from" initial=${filter.from} placeholder="03:15 or 2026-01-31 03:15" />
        <${Field} label="Type" name="type" initial=${filter.type} placeholder="order.*" />
        <${Field} label="Table" name="table" initial=${filter.table} placeholder="public.orders" />
        <${Field} label="Key" name="key" initial=${filter.key} />
        <${Field} label="Content" name="text" initial=${params.get("text")} />
        <button class="primary">Filter</button>
      </form>
      <${Feed} key=${params.toString()} filter=${filter} text=${params.get("text")} after=${params.get("after")}
        journal=${status.journal} />
      <${Commands} of=${[cli("events", "tail", ...flags), curl(`/v1/events/stream${query(filter)}`, "-N")]} />
    <//>`;
}

/** Returns an offset some batches before the end of the journal, so that the list does not begin empty. */
function recently(journal, batches) {
  const [first, head] = [journal.first, journal.head].map((offset) => BigInt(plain(offset)));
  const back = (head / batchSize - batches) * batchSize;
  const from = (back > first ? back : first) - 1n;
  return from < 0n || from > head ? head : from;
}

/** With filter.from, it keeps the first events and then closes the stream. after is the offset that ends the last page. */
function Feed({ filter, text, after, journal }) {
  const [events, setEvents] = useState([]);
  const full = Boolean(filter.from) && events.length === eventsShown;
  const [held, setHeld] = useState(false);
  const received = useRef([]);
  const list = useRef();
  const open = () => {
    received.current = [];
    const from = after || filter.from || recently(journal, query(filter) || text ? 5000n : 50n);
    return `/v1/events/stream${query({ ...filter, from })}`;
  };
  const error = useStream(useContext(Live) && !full, open, (event) => {
    if (text && !JSON.stringify(event).toLowerCase().includes(text.toLowerCase())) return;
    received.current = (filter.from ? [...received.current, event] : [event, ...received.current]).slice(
      0,
      eventsShown,
    );
  });
  useEffect(() => {
    const timer = setInterval(() => {
      const inUse = !filter.from && Boolean(list.current.querySelector("tbody:hover, tbody:focus-within"));
      setHeld(inUse);
      if (!inUse && received.current.length) setEvents(received.current);
    }, 500);
    return () => clearInterval(timer);
  }, []);
  return html`
    <${Failure} error=${error}>${filter.from && error?.status === 422 && "From time also takes 03:15 or 2026-01-31 03:15."}<//>
    <${Card} title=${filter.from ? "Oldest first" : "Newest first"}
      aside=${held ? "held while you are in the list" : `up to ${eventsShown} events`}>
      <div ref=${list}>
        <${Table} columns=${columns} rows=${events} keyOf=${(e) => e.offset} empty=${error ? "No events." : "Waiting for an event that matches…"} />
      </div>
      ${full && html`<a class="button" href=${link(["events"], { ...filter, text, after: events.at(-1).offset })}>Next page</a>`}
    <//>`;
}
