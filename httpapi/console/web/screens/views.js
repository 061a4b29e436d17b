import { html, useState } from "../lib/preact-htm.min.js";
import { path, query, runJob } from "../api.js";
import { clock, count, number, sum } from "../format.js";
import { report, useAction, useResource, useScopes } from "../hooks.js";
import { go, link, submit } from "../route.js";
import { cli, Commands, Copy, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { Badge, Card, Choices, Empty, Facts, Failure, Field, Listing, Outcome, Page, Table } from "../parts/layout.js";
import { Preparation } from "../parts/preparation.js";
import { Problems, problemsAt } from "../parts/problems.js";
import { Jobs, lag, State } from "../parts/progress.js";
import { Loaded } from "../parts/states.js";
import { hasFailed, summaryOf, Verification } from "../parts/verification.js";

const verified = ({ result }) => report(summaryOf(result), hasFailed(result));

const repair = {
  verb: "Repair",
  route: "verify",
  values: { repair: true },
  words: ["verify", "--full", "--repair"],
  effect:
    "Compares every document with the mirror, writes the wrong ones again, and deletes those that should not exist.",
  outcome: verified,
};

const operations = [
  {
    verb: "Verify",
    route: "verify",
    words: ["verify", "--full"],
    effect: "Compares every document in all sinks with the mirror. Nothing is changed.",
    outcome: verified,
  },
  {
    verb: "Rebuild",
    route: "rebuild",
    words: ["rebuild"],
    effect: "Fills a new generation beside the live one, then switches to it. The sinks need room for both.",
    outcome: () => "The new generation is live.",
  },
  {
    verb: "Roll back",
    route: "rollback",
    words: ["rebuild", "--rollback"],
    effect:
      "Brings the previous generation up to date, then switches to it. Readers get the documents of its definition.",
    outcome: () => "The previous generation is live.",
  },
];

const generationColumns = [
  { title: "Generation", cell: (g) => g.number },
  { title: "Created", cell: (g) => clock(g.created) },
  { title: "Definition", cell: (g) => (g.current ? "current" : "other") },
  { title: "Use", cell: (g) => (g.live ? html`<${Badge} tone="good">live<//>` : (g.refusal ?? "for a rollback")) },
];

async function operate({ verb, route, values = {}, words, effect, outcome }, view) {
  if (!(await confirm({ title: `${verb} ${view}?`, effect, verb, command: cli(...words, view) }))) return;
  return outcome(await runJob("POST", path`/v1/views/${view}/${route}` + query(values)));
}

/** The definition and the generations of a view. */
export function Views({ views, args: [name = views[0]?.name], status, problems }) {
  const view = views.find((v) => v.name === name);
  return html`
    <${Page} title="Views" lead="How documents are defined, and which generations the sinks have.">
      <${Choices} label="Views" names=${views.map((v) => v.name)} current=${name} href=${(n) => link(["views", n])}
        problems=${(n) => problemsAt(problems, "views", n)} />
      <${Problems} of=${problemsAt(problems, "views", name)} />
      <${Preparation} of=${name && status?.preparation} view=${name} />
      ${view ? html`<${View} view=${view} status=${status} />` : html`<${Empty}>There is no view ${name}.<//>`}
    <//>`;
}

const noStatus = { projectors: [], jobs: [] }; // for a key without the scope monitor

function View({ view, view: { name }, status = noStatus }) {
  const action = useAction();
  const has = useScopes();
  const reads = has(`read:${name}`);
  const projectors = status.projectors.filter((p) => p.view === name);
  const generations = path`/v1/views/${name}/generations`;
  const listed = useResource(status === noStatus && has("operate") && generations, {
    version: action.message ?? "",
    every: 200,
  });
  const comparison = status.jobs.find((job) => job.kind === "verify" && job.subject === name);
  const operates = has("operate") && reads;
  const verification = useResource(
    (comparison || status === noStatus) && (operates || has("inspect")) && path`/v1/views/${name}/verify`,
    { version: [comparison?.state, comparison?.started, action.busy].join(), every: 200 },
  );
  const lastResult = (job) =>
    html`<${Verification} job=${job} repair=${operates && (() => action.run(() => operate(repair, name)))} />`;
  const hasResult = verification.data || (verification.error && verification.error.code !== "job_not_found");
  const sinks = listed.data ? Object.values(listed.data.sinks) : projectors.map((p) => p.generations ?? []);
  const hasOlder = sinks.length > 0 && sinks.every((held) => held.some((g) => !g.live && !g.refusal));
  const possible = { verify: reads, rebuild: true, rollback: hasOlder };
  const permitted = operations.filter(({ route }) => has("operate") && possible[route]);
  const button = (operation) =>
    html`<button onClick=${() => action.run(() => operate(operation, name))}>${operation.verb}</button>`;
  const design = has("monitor") && has("inspect") && html`<a href=${link(["designer", name])}>Open in the designer</a>`;
  const edit = html`${design}<${Copy} text=${view.yaml} />`;
  const state = (p) => html`
    ${p.parked ? html`<${Badge} tone="warn">${count(p.parked, "dead letter")}<//>` : ""}
    ${(!p.parked || p.lag_seconds >= 1) && lag(p)}<${State} of=${p} />`;
  return html`
    <${Failure} error=${listed.error} />
    <${Outcome} of=${action} />
    <${Jobs} jobs=${status.jobs.filter((job) => job.subject.split(".")[0] === name)} />
    ${hasResult && html`<${Loaded} from=${verification}>${lastResult}<//>`}
    <div class="columns two">
      <div class="stack">
        <${Card} title="Documents" aside=${reads && view.searchable && html`<a href=${link(["search", name])}>Browse all</a>`}>
          ${reads && status !== noStatus && html`<${Counts} view=${view} projectors=${projectors} />`}
          <form class="row form" onSubmit=${submit(({ id }) => go(["views", name, id]))}>
            <${Field} label="Id of a document" name="id" required />
            <button class="primary">Open</button>
          </form>
        <//>
        ${projectors.map(
          (p) => html`
          <${Card} title=${p.projector} aside=${state(p)}>
            <${Table} columns=${generationColumns} rows=${p.generations ?? []} empty="No generation is known." />
          <//>`,
        )}
        ${!view.as_of && html`<div class="row">${permitted.map(button)}</div>`}
      </div>
      <${Card} title="Definition" aside=${edit}><${Listing} text=${view.yaml} /><//>
    </div>
    <${Commands} of=${[cli("verify", name, "--full"), curl(generations)]} />`;
}

/** The numbers of documents and dead letters. Only a search can count documents. */
function Counts({ view, projectors }) {
  const [exact, setExact] = useState(false); // which reads the whole view
  const search = path`/v1/views/${view.name}/search` + query({ size: 0, single_page: true, exact_total: exact });
  const built = projectors.some((p) => p.generation);
  const found = useResource(view.searchable && built && search, exact ? { version: 0 } : { every: 5000 });
  const facts = (documents) =>
    html`<${Facts} of=${{ Documents: documents, "Dead letters": number(sum(projectors, "parked")) }} />`;
  if (!view.searchable || !built) return facts(view.searchable ? "not built yet" : "not counted without search");
  const countAll = html`<button class="small" onClick=${exact ? found.reload : () => setExact(true)}>Count ${exact ? "again" : "all"}</button>`;
  const counted = (data) => {
    if (exact)
      return facts(html`${number(data.total)} <span class="muted">at ${clock(found.received)}</span> ${countAll}`);
    return facts(data.exact ? number(data.total) : html`more than ${number(data.total)} ${countAll}`);
  };
  return html`<${Loaded} from=${found}>${counted}<//>`;
}
