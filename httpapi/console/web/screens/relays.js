import { html } from "../lib/preact-htm.min.js";
import { path, query, runJob } from "../api.js";
import { ago, clock, count, duration, moment, number, plain } from "../format.js";
import { report, useAction, useResource, worstOf } from "../hooks.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { Card, Empty, Facts, Field, Name, Notes, Outcome, Page, Table } from "../parts/layout.js";
import { Problems, problemsAt } from "../parts/problems.js";
import { Jobs, lag, Parked, State } from "../parts/progress.js";
import { Loaded } from "../parts/states.js";

const consumerOf = ({ projector }) => projector.replace(/^\w+\./, "");

/** Relays and queues: their targets, positions and errors. */
export function Relays({ status, problems }) {
  const deployment = useResource("/v1/deployment", { version: status.started });
  const relays = ["relay.", "queue."].flatMap((kind) =>
    status.projectors.filter((p) => !p.view && p.projector.startsWith(kind)),
  );
  const queues = useResource(relays.some((p) => p.projector.startsWith("queue.")) && "/v1/queues");
  const usage = useResource(relays.length > 0 && "/v1/consumers");
  const card = (p) => html`
    <${Relay} key=${p.projector} relay=${p} settings=${deployment.data?.settings ?? []}
      problems=${problemsAt(problems, "relays", p.projector)}
      types=${usage.data?.consumers.find(({ consumer }) => consumer === consumerOf(p))?.types}
      queue=${queues.data?.queues.find(({ queue }) => p.projector === `queue.${queue}`)} />`;
  return html`
    <${Page} title="Relays" lead="Events on their way to brokers, queues and webhooks, counted since ${clock(status.started)}.">
      <${Jobs} jobs=${status.jobs.filter((job) => relays.some((p) => p.projector === job.subject))} />
      <${Loaded} from=${worstOf(deployment, queues, usage)}>${() => relays.map(card)}<//>
      ${
        !relays.length &&
        html`
        <${Card}><${Empty}>No relay is configured. Give a consumer a target in <code>events.consumers.NAME.to</code>.<//><//>`
      }
      <${Commands} of=${[cli("status"), curl("/v1/projectors")]} />
    <//>`;
}

async function sendAgain(projector) {
  const anHourAgo = clock(Date.now() - 3600e3);
  const answer = await confirm({
    title: `Send events of ${projector} again?`,
    effect: "The target gets the events from this point on a second time, with the same ids.",
    fields: html`<${Field} label="From (time, position or offset)" name="from" initial=${anHourAgo} required />`,
    command: ({ from }) => cli("replay", projector, "--from", from ? moment(from) : "FROM"),
    verb: "Send",
  });
  if (!answer) return;
  const job = await runJob("POST", path`/v1/projectors/${projector}/replay` + query({ from: moment(answer.from) }));
  return report(`Replayed ${count(job.events, "event")} of the journal; ${number(job.parked)} refused.`, job.parked);
}

function Relay({ relay, queue, settings, types, problems }) {
  const action = useAction();
  const prefix = `events.consumers.${consumerOf(relay)}.`;
  const own = settings
    .filter((s) => s.name.startsWith(prefix) && !s.name.startsWith(`${prefix}types.`))
    .filter((s) => s.value && !["0", "0s", "false"].includes(s.value));
  const facts = {
    Lag: lag(relay),
    Offset: plain(relay.offset),
    "Events read": number(relay.events),
    "Per second": number(relay.rate),
    Retries: number(relay.retries),
    ...(queue && {
      Waiting: `${number(queue.waiting)}${queue.full ? " (full)" : ""}`,
      Leased: number(queue.leased),
      Oldest: duration(queue.oldest_seconds),
    }),
    "Dead letters": html`<${Parked} of=${relay} />`,
  };
  return html`
    <${Card} title=${relay.projector} aside=${html`<${State} of=${relay} />`}>
      <${Problems} of=${problems} />
      <${Facts} of=${facts} />
      ${types && html`<${Types} types=${types} matched=${relay.parked > 0 || queue?.waiting > 0} />`}
      ${own.length > 0 && html`<pre>${own.map((s) => `${s.name.slice(prefix.length)}: ${s.value}`).join("\n")}</pre>`}
      <div><button onClick=${() => action.run(() => sendAgain(relay.projector))}>Send again from…</button></div>
      <${Outcome} of=${action} />
    <//>`;
}

/** The types that a consumer states, and those that it has received. With `matched`, events are known to wait. */
function Types({ types, matched }) {
  const stated = types.filter((t) => t.stated);
  const received = types.filter((t) => t.seen);
  const columns = [
    { title: "Type received", cell: (t) => html`<${Name} of=${t.type} />` },
    { title: "Last event", cell: (t) => ago(t.seen.last) },
    { title: "Events", numeric: true, cell: (t) => number(t.seen.events) },
  ];
  const names = stated.map(({ type, version }) => (version ? `${type} v${version}` : type)).join(", ");
  return html`
    <${Facts} of=${{ Types: names || "all" }} />
    ${
      received.length
        ? html`<${Table} columns=${columns} rows=${received} keyOf=${(t) => t.type} />`
        : !matched &&
          html`<${Notes} notes=${["No event has matched yet. If you expect some, compare the types with those on the Events screen."]} />`
    }`;
}
