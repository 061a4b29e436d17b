import { html } from "../lib/preact-htm.min.js";
import { query } from "../api.js";
import { useResource } from "../hooks.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { eventLink } from "../parts/journal.js";
import { Badge, Card, Facts, Page } from "../parts/layout.js";
import { CutOff, Loaded } from "../parts/states.js";
import { Timeline } from "../parts/timeline.js";
import { Payload } from "../parts/values.js";

/** One event with its causes and effects. */
export function Chain({ args: [id], params, status }) {
  const from = params.get("from");
  const at = `/v1/events/chain${query({ id, from })}`;
  const chain = useResource(at, { every: 15000, version: status.journal.head });
  const event = chain.data?.events.find((entry) => entry.relation === "event")?.event;
  const content = (data) => html`
    <div class="columns two">
      <${Card} title="Causes and effects"><${Related} ...${data} /><//>
      ${event && html`<${Details} event=${event} />`}
    </div>`;
  return html`
    <${Page} title=${event?.event_type ?? "Event"} lead=${id}>
      <${Loaded} from=${chain}>${content}<//>
      <${Commands} of=${[cli("events", "chain", id, ...(from ? ["--from", from] : [])), curl(at)]} />
    <//>`;
}

function Related({ events, missing, searched }) {
  const types = new Map(events.map(({ event }) => [event.event_id, event.event_type]));
  const entry = ({ relation, event }) => html`
    <div class="heading">
      <a href=${eventLink(event.event_id, event.offset)}>${event.event_type}</a>
      <${Badge} tone=${relation === "event" ? "busy" : "plain"}>${relation === "event" ? "this event" : relation}<//>
    </div>
    <code>${event.subject}</code>
    ${types.has(event.causation_id) && html`<p class="muted">caused by ${types.get(event.causation_id)}</p>`}`;
  return html`
    <${Timeline} entries=${events} keyOf=${(e) => e.event.offset} timeOf=${(e) => e.event.timestamp}>${entry}<//>
    ${events.length === 1 && searched.complete && !missing && html`<p class="muted">No other event is linked to it by causation_id or correlation_id.</p>`}
    ${missing && html`<${CutOff}>The cause ${missing} was not found.<//>`}
    ${!searched.complete && html`<${CutOff}>Later events may be linked, too: the search has stopped at offset ${searched.to}.<//>`}`;
}

function Details({ event }) {
  const { data, metadata } = event;
  const facts = {
    Subject: event.subject,
    Version: event.event_version,
    Offset: event.offset,
    Correlation: event.correlation_id || undefined,
    Trace: event.traceparent || undefined,
  };
  return html`<${Card} title="Content"><${Facts} of=${facts} /><${Payload} value=${{ data, metadata }} /><//>`;
}
