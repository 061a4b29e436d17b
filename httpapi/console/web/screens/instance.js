import { html } from "../lib/preact-htm.min.js";
import { path, query, request } from "../api.js";
import { ago, clock, count } from "../format.js";
import { useAction, useResource } from "../hooks.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { confirm } from "../parts/confirm.js";
import { Graph } from "../parts/graph.js";
import { Badge, Card, Facts, Field, Notes, Outcome, Page } from "../parts/layout.js";
import { Loaded } from "../parts/states.js";
import { entriesOf, recordOf, Steps } from "../parts/steps.js";

/** The tone of each status of an instance. */
export const statuses = {
  running: "busy",
  undoing: "warn",
  stuck: "bad",
  completed: "good",
  undone: "plain",
  cancelled: "plain",
};

const effects = {
  Resume: "Tries again what the instance is stuck on.",
  Skip: "Continues without a step, or without its undo.",
  Undo: "Undoes the completed steps, the last one first.",
  Cancel: "Ends the instance at once. Nothing is undone.",
};

const statusOf = ({ status, overdue }) => (overdue ? ["bad", "overdue"] : [statuses[status], status]);

export function InstanceStatus({ of }) {
  const [tone, word] = statusOf(of);
  return html`<${Badge} tone=${tone}>${word}<//>`;
}

/** Returns a function that gives each node of the graph the tone and the word for one instance. */
function pathOf(instance) {
  const records = instance.history.filter(({ type }) => type !== "process.ended").map(recordOf);
  const last = records.findLast((record) => record.state)?.state;
  const failed = records.some((record) => record.failure); // no state is entered after that
  const undos = new Map(
    entriesOf(instance.history).flatMap((entry) => (entry.call?.undo ? [[entry.call.step, entry]] : [])),
  );
  return ({ id, kind, current, visited }) => {
    if (id === last && failed) return ["bad", "failed"];
    if (undos.get(id)?.failure) return ["bad", "undo failed"];
    if (current || (id === last && instance.status === "cancelled")) return statusOf(instance);
    if (kind === "undo" && instance.status === "stuck" && failed) return statusOf(instance);
    if (undos.get(id)?.answered) return ["plain", "undone"];
    return visited ? [failed ? "plain" : "good", "visited"] : [];
  };
}

/** Returns the actions that fit an instance. */
function verbsFor({ status, history }) {
  if (!["running", "undoing", "stuck"].includes(status)) return [];
  const undoing = history.some((event) => recordOf(event).failure);
  const unfit = { Resume: status === "running", Undo: undoing };
  return Object.keys(effects).filter((verb) => !unfit[verb]);
}

async function intervene(verb, { process: name, key, state, status, waits, history }) {
  const failedUndo = entriesOf(history).findLast(({ call, failure }) => call?.undo && failure)?.call.step;
  const step = verb === "Skip" ? [waits.calls[0]?.step ?? (status === "running" ? state : failedUndo)] : [];
  const word = verb.toLowerCase();
  const body = await confirm({
    title: `${verb} ${name} / ${key}?`,
    effect: effects[verb],
    fields: html`
      ${step.map((initial) => html`<${Field} label="Step" name="step" initial=${initial} required />`)}
      <${Field} label="Why (kept in the history)" name="why" required />`,
    command: (given) =>
      cli("processes", word, ...step.map(() => given.step || "STEP"), name, key, "--why", given.why || "REASON"),
    verb: verb === "Cancel" ? "End the instance" : verb,
    danger: verb !== "Resume",
  });
  if (!body) return;
  await request("POST", path`/v1/processes/${name}/${key}/${word}`, { body });
  return "The request is recorded. The history shows its effect.";
}

/** One instance of a process: what it waits for, its history, and its path through the graph. */
export function Instance({ args: [name, key] }) {
  const at = path`/v1/processes/${name}/${key}`;
  const instance = useResource(at, { every: 1000 });
  const graph = useResource(instance.data && path`/v1/processes/${name}/graph` + query({ key }), {
    version: instance.data?.version,
    every: 200,
  });
  const action = useAction();
  const button = (verb) =>
    html`<button key=${verb} onClick=${() => action.run(() => intervene(verb, instance.data))}>${verb}</button>`;
  const content = (data) => html`
    <${Waits} instance=${data} />
    <div class="columns with-graph">
      <${Card} title="Path"><${Loaded} from=${graph}>${(nodes) => html`<${Graph} graph=${nodes} stateOf=${pathOf(data)} />`}<//><//>
      <${Card} title="History" class="steps"><${Steps} entries=${entriesOf(data.history)} waiting=${data.waits.calls} /><//>
    </div>`;
  return html`
    <${Page} title="${name} / ${key}" actions=${instance.data && verbsFor(instance.data).map(button)}>
      <${Outcome} of=${action} />
      <${Loaded} from=${instance}>${content}<//>
      <${Commands} of=${[cli("processes", "show", name, key), curl(at)]} />
    <//>`;
}

function Waits({ instance, instance: { waits } }) {
  const listed = (texts) => texts?.join(", ") || undefined;
  const facts = {
    Status: html`<${InstanceStatus} of=${instance} />`,
    State: instance.state,
    Since: `${clock(instance.since)} (${ago(instance.since)})`,
    "Waits for": listed(waits.events),
    Timers: listed(waits.timers.map((timer) => `${timer.name}, due ${clock(timer.due)}`)),
    Calls: listed(
      waits.calls.map((call) => `${call.undo ? "undo " : ""}${call.step} (${count(call.attempts, "attempt")})`),
    ),
    Locks: listed(waits.lock),
  };
  const notes = [instance.reason, ...waits.calls.map((call) => call.error)].filter(Boolean);
  return html`<${Card}><${Facts} of=${facts} /><${Notes} notes=${notes} /><//>`;
}
