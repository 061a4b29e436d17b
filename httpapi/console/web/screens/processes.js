import { html } from "../lib/preact-htm.min.js";
import { path, query, request } from "../api.js";
import { ago, count } from "../format.js";
import { useAction, useResource } from "../hooks.js";
import { go, link, submit } from "../route.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { Graph } from "../parts/graph.js";
import { Badge, Card, Choices, Empty, Field, Outcome, Page, Select, Table } from "../parts/layout.js";
import { Problems, problemsAt } from "../parts/problems.js";
import { InstanceStatus, statuses } from "./instance.js";
import { CutOff, Loaded } from "../parts/states.js";

const columns = [
  { title: "Key", cell: (row) => html`<a href=${link(["processes", row.process, row.key])}>${row.key}</a>` },
  { title: "State", cell: (row) => row.state },
  { title: "Status", cell: (row) => html`<${InstanceStatus} of=${row} />` },
  { title: "Since", cell: (row) => html`<time>${ago(row.since)}</time>` },
  { title: "Reason", cell: (row) => row.reason },
];

/** The graph of a process with the number of instances in each state, and the instances. */
export function Processes({ args, params, problems, overview }) {
  const content = ({ processes }) => {
    const names = processes.map((p) => p.name);
    const process = processes.find((p) => p.name === (args[0] ?? names[0]));
    const shown = problemsAt(problems, "processes").filter(({ at }) => !at[1] || at[1] === process?.name);
    return html`
      <${Choices} label="Processes" names=${names} current=${process?.name} href=${(name) => link(["processes", name])}
        problems=${(name) => problemsAt(problems, "processes", name)} />
      <${Problems} of=${shown} />
      ${
        process
          ? html`<${Process} process=${process} params=${params} reload=${overview.reload} />`
          : html`<${Card}><${Empty}>No process ${args[0]} is configured.<//><//>`
      }
      <${Commands} of=${[cli("processes", "list"), curl(process ? path`/v1/processes/${process.name}` : "/v1/processes")]} />`;
  };
  return html`
    <${Page} title="Processes" lead="Where the instances of each process are, and which are stuck.">
      <${Loaded} from=${overview}>${content}<//>
    <//>`;
}

function Process({ process, process: { name, paused }, params, reload }) {
  const graph = useResource(path`/v1/processes/${name}/graph`, { version: JSON.stringify(process), every: 500 });
  const action = useAction();
  const verb = paused ? "Continue" : "Pause";
  const toggle = async () => {
    const word = verb.toLowerCase();
    const effect = paused
      ? "The calls that have waited are made."
      : "Its calls wait until you continue. Events are still processed.";
    if (
      !(await confirm({ title: `${verb} the calls of ${name}?`, effect, verb, command: cli("processes", word, name) }))
    )
      return;
    await request("POST", path`/v1/processes/${name}/${word}`, { body: {} });
    reload();
  };
  const aside = html`
    ${paused && html`<${Badge} tone="warn">paused<//>`}
    <button class="small" onClick=${() => action.run(toggle)}>${verb} calls</button>`;
  return html`
    <${Outcome} of=${action} />
    <div class="columns with-graph">
      <${Card} title="Graph" aside=${aside}><${Loaded} from=${graph}>${(data) => html`<${Graph} graph=${data} />`}<//><//>
      <${Instances} process=${process} params=${params} />
    </div>`;
}

function Instances({ process: { name, states }, params }) {
  const filter = { state: params.get("state") ?? "", status: params.get("status") ?? "" };
  const page = useResource(
    path`/v1/processes/${name}` + query({ ...filter, cursor: params.get("cursor"), limit: 20 }),
    { every: 5000 },
  );
  const picker = (label, param, options) => html`
    <${Select} label=${label} value=${filter[param]} options=${[["", "any"], ...new Set(options.filter(Boolean))]}
      choose=${(value) => go(["processes", name], { ...filter, [param]: value })} />`;
  const list = ({ instances, next, total }) => html`
    <${Table} columns=${columns} rows=${instances} keyOf=${(row) => row.key} empty="No instance matches." />
    ${next && html`<${CutOff} more=${["Next page", link(["processes", name], { ...filter, cursor: next })]}>This page has ${instances.length} of ${count(total, "instance")}.<//>`}`;
  return html`
    <${Card} title=${page.data ? count(page.data.total, "instance") : "Instances"} aside="oldest first">
      <form class="row form" onSubmit=${submit(({ key }) => go(["processes", name, key]))}>
        ${picker("State", "state", [...states.map((s) => s.state), filter.state])}
        ${picker("Status", "status", Object.keys(statuses))}
        <${Field} label="Key" name="key" required />
        <button>Open</button>
      </form>
      <${Loaded} from=${page}>${list}<//>
    <//>`;
}
