import { html, useState } from "../lib/preact-htm.min.js";
import { path, query, request, runJob } from "../api.js";
import { ago, clock, count, number } from "../format.js";
import { report, useAction, useResource } from "../hooks.js";
import { go, link, submit } from "../route.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { eventLink } from "../parts/journal.js";
import { Badge, Card, Empty, Field, Outcome, Page } from "../parts/layout.js";
import { Jobs } from "../parts/progress.js";
import { CutOff, Loaded } from "../parts/states.js";
import { Payload } from "../parts/values.js";

const redrive = { verb: "Redrive", method: "POST", at: "/v1/deadletters/redrive", progress: "/v1/deadletters/redrive" };
const discard = { verb: "Discard", method: "DELETE", at: "/v1/deadletters", progress: "/v1/deadletters/discard" };

/** Redrives or discards all letters that match a filter. Unless that names one letter, it shows the plan first. */
async function work({ verb, method, at, progress }, filter) {
  if (!filter.id) {
    const plan = await request(method, at + query({ ...filter, dry_run: true }));
    const effect = plan.projectors.map(
      (p) => html`<p><strong>${p.projector}</strong>: ${p.refusal ?? `each is ${p.action}`}.</p>`,
    );
    const title = `${verb} ${count(plan.letters, "dead letter")}?`;
    const command = curl(at + query(filter), "-X", method);
    if (!(await confirm({ title, effect, verb, command, danger: method === "DELETE" }))) return;
  }
  const { kind, done, left } = await runJob(method, at + query(filter), progress);
  if (kind === "discard") return `${number(done)} discarded.`;
  return report(`${number(done)} accepted, ${number(left)} refused again.`, left);
}

/** Dead letters, grouped by reason. */
export function Letters({ params, status }) {
  const filter = { projector: params.get("projector"), reason: params.get("reason") };
  const at = `/v1/deadletters/groups${query(filter)}`;
  const groups = useResource(at, { version: JSON.stringify(status.dead_letters) });
  const action = useAction();
  const start = (kind, selection) => action.run(() => work(kind, selection).finally(groups.reload));
  const flags = Object.entries(filter).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
  const all =
    groups.data?.groups.length > 0 &&
    html`
    <button onClick=${() => start(redrive, flags.length ? filter : { all: true })}>Redrive all that match</button>`;
  const list = ({ groups, other, more }) => html`
    ${groups.map((group) => html`<${Group} key=${group.group} group=${group} reason=${filter.reason} start=${start} />`)}
    ${!groups.length && html`<${Card}><${Empty}>${flags.length ? "No dead letter matches." : "There are no dead letters."}<//><//>`}
    ${Boolean(other || more) && html`<${CutOff}>There are more letters than these. Use a filter to see them.<//>`}`;
  return html`
    <${Page} title="Dead letters" lead="What a sink has refused. Correct the cause, then redrive." actions=${all}>
      <form class="row form" onSubmit=${submit((values) => go(["letters"], values))}>
        <${Field} label="Projector" name="projector" initial=${filter.projector} />
        <${Field} label="Reason contains" name="reason" initial=${filter.reason} />
        <button>Filter</button>
      </form>
      <${Outcome} of=${action} />
      <${Jobs} jobs=${status.jobs.filter((job) => job.unit === "letters")} />
      <${Loaded} from=${groups}>${list}<//>
      <${Commands} of=${[cli("deadletters", "list", ...flags), curl(at)]} />
    <//>`;
}

function Group({ group, reason, start }) {
  const [open, setOpen] = useState(false);
  const filter = { projector: group.projector, group: group.group, reason };
  const aside = html`
    <span>oldest ${ago(group.oldest)}</span>
    <${Badge} tone=${group.class === "waiting" ? "warn" : "bad"}>${number(group.letters)} ${group.class}<//>`;
  return html`
    <${Card} title=${group.projector} aside=${aside}>
      <pre>${group.reason}</pre>
      <div class="row">
        <button class="primary" onClick=${() => start(redrive, filter)}>Redrive ${number(group.letters)}</button>
        <button onClick=${() => start(redrive, { id: group.first })}>Try one</button>
        <button class="danger" onClick=${() => start(discard, filter)}>Discard ${number(group.letters)}</button>
        <button class="quiet" aria-expanded=${open} onClick=${() => setOpen(!open)}>${open ? "Hide" : "Show"} letters</button>
      </div>
      ${open && html`<${Members} filter=${filter} version=${group} />`}
    <//>`;
}

function Members({ filter, version }) {
  const [cursor, setCursor] = useState();
  const page = useResource(`/v1/deadletters${query({ ...filter, cursor, limit: 20 })}`, { version, keep: true });
  const list = (data) => html`
    <div>${data.letters.map((letter) => html`<${Letter} key=${letter.id} letter=${letter} />`)}</div>
    ${
      (cursor || data.cursor) &&
      html`
      <${CutOff} more=${[data.cursor ? "Next page" : "First page", () => setCursor(data.cursor)]}>
        This page has ${data.letters.length} of ${count(version.letters, "letter")}.
      <//>`
    }`;
  return html`<${Loaded} from=${page}>${list}<//>`;
}

function Letter({ letter: { id, view, document_id: subject, offset, attempts, time } }) {
  const [open, setOpen] = useState(false);
  const full = useResource(open && path`/v1/deadletters/${id}`, { version: attempts });
  const content = ({ reason, payload }) => html`
    <div class="stack">
      <a href=${view ? link(["views", view, subject]) : eventLink(subject, offset)}>Open the ${view ? "document and its rows" : "event"}</a>
      <pre>${reason}</pre>
      ${payload !== undefined && html`<${Payload} value=${payload} />`}
    </div>`;
  return html`
    <details class="letter" onToggle=${(event) => setOpen(event.target.open)}>
      <summary><code>${subject}</code> <span class="muted">· ${count(attempts, "attempt")} since ${clock(time)}</span></summary>
      ${open && html`<${Loaded} from=${full}>${content}<//>`}
    </details>`;
}
