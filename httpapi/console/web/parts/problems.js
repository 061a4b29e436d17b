// What is wrong according to the status: since when, why, and what to do.
import { html } from "../lib/preact-htm.min.js";
import { ago, clock, count } from "../format.js";
import { link } from "../route.js";
import { cli, Command } from "./commands.js";
import { Message } from "./layout.js";

/**
 * @typedef {{what: string, since?: string, why?: string, hint?: string, command?: string, open?: string[],
 *   tone?: string, at?: string[], paused?: boolean, secondary?: boolean}} Problem
 * Its command must only read. at has the screen and the object that show it. With paused, Schemas shows it too.
 * A secondary problem only follows from another one.
 */

/** Returns the problems of a screen, or of one of its objects. Without a place, it returns all but the secondary ones. */
export const problemsAt = (problems, ...place) =>
  problems.filter(({ at, secondary }) => (place.length ? place.every((part, i) => at?.[i] === part) : !secondary));

/** Returns the screen and the object that show a projector, or undefined if only the start page does. */
export function placeOf({ view, projector } = {}) {
  if (view) return ["views", view];
  const [kind, name] = projector?.split(/\.(.*)/) ?? [];
  if (kind === "process") return ["processes", name];
  if (kind === "relay" || kind === "queue") return ["relays", projector];
}

/** @returns {Problem[]} the problems and warnings of a projector */
export function projectorProblems(p) {
  const why = (p.paused ?? [p.error, p.pending]).filter(Boolean).join("\n");
  const warnings = (p.warnings ?? []).map((why) => ({ tone: "warn", what: `${p.projector} has a warning`, why }));
  if (p.refused) warnings.unshift(refusalProblem(p));
  if (!why) return warnings;
  const problem = { what: `${p.projector} is ${p.state}`, since: p.retrying_since, why, hint: p.hint };
  if (p.state === "retrying")
    problem.hint ??= "It continues by itself when the cause is corrected. To test the connections:";
  if (p.error && !p.hint && !p.paused) problem.command = cli("check");
  if (p.paused && p.view) Object.assign(problem, { paused: true, open: ["Review the table", link(["schemas"])] });
  if (p.pending) problem.command = cli("rebuild", "--list", p.view);
  return [problem, ...warnings];
}

/** @returns {Problem} the problem of a generation that was not promoted */
function refusalProblem({ projector, refused: { generation, missing, reason, hint } }) {
  const what = `Generation ${generation} of ${projector} is not live: it lacks ${count(missing, "document")}`;
  return { tone: "warn", what, why: reason, hint };
}

/**
 * Returns all problems. The status is undefined for a key without the scope monitor.
 * @param {{data?: object, error?: Error}} overview the resource /v1/processes
 */
export function problemsOf(status, { data, error }) {
  const unread = error?.status
    ? [{ tone: "warn", what: "Processes cannot be read", why: error.message, at: ["processes"] }]
    : [];
  return [...(status ? statusProblems(status) : []), ...processProblems(data), ...unread];
}

/** @returns {Problem} the problem of a view whose preparation has failed */
function preparationProblem({ view, why }) {
  const hint = "Nothing has changed for readers. Correct the rows, or correct the file and prepare again.";
  return { tone: "warn", what: `${view} cannot be prepared`, why, hint, at: ["views", view] };
}

/** @returns {Generator<Problem>} causes before their consequences */
function* statusProblems(status) {
  const { source, disks, load, sinks, projectors, journal, jobs, recoveries, dead_letters: letters } = status;
  const check = cli("check");
  const { outage } = source;
  if (outage)
    yield { what: "Postgres is not read", since: outage.since, why: outage.what.join("; "), hint: outage.next };
  else if (!source.connected) yield { what: "Postgres is not connected", since: source.heard, command: check };
  for (const { began, what } of recoveries?.filter((r) => r.state === "running") ?? [])
    yield { tone: "warn", what: "The tables are read again after a gap", since: began, why: what.join("; ") };
  if (source.held_by) yield { what: `Postgres waits for the standby at slot ${source.held_by}`, command: check };
  for (const why of source.slot?.refused_writes ?? []) yield { what: "Postgres refuses writes", why, command: check };
  for (const disk of disks ?? [])
    yield { what: `The ${disk.store} waits for ${disk.path}`, since: disk.since, why: disk.error };
  for (const { table, error } of load.failing ?? [])
    yield { what: `${table} cannot be loaded`, why: error, command: check };
  const down = sinks.filter((s) => s.circuit.state !== "closed");
  for (const { sink, circuit } of down) {
    yield { what: `Sink ${sink} takes no writes`, since: circuit.since, why: circuit.error, command: check };
  }
  const unprepared = status.preparation?.views.filter((v) => v.state === "failed") ?? [];
  yield* unprepared.map(preparationProblem);
  for (const p of projectors) {
    const waits = p.state === "retrying" && down.some(({ sink }) => sink === p.sink);
    const own = unprepared.some((v) => v.view === p.view) ? { ...p, warnings: [] } : p; // its warning repeats the failure
    yield* projectorProblems(own).map((problem, i) => ({ ...problem, at: placeOf(p), secondary: waits && i === 0 }));
  }
  if (journal.archive?.error) yield { what: "The journal is not archived", why: journal.archive.error, command: check };
  if (source.slot?.holder?.seconds > 60)
    yield { tone: "warn", what: "A transaction holds the slot back", why: source.slot.holder.text };
  const placeNamed = (name) => placeOf(projectors.find((p) => p.projector === name || p.view === name));
  for (const { kind, subject, finished, error } of jobs.filter((j) => j.state === "failed"))
    yield {
      tone: "warn",
      what: `The last ${kind} of ${subject} failed`,
      since: finished,
      why: error,
      at: placeNamed(subject),
    };
  for (const entry of letters) yield { ...letterProblem(entry), at: placeNamed(entry.projector) };
}

/** @returns {Problem} the problem of an entry of the status' dead_letters */
function letterProblem({ projector, class: kind, letters, oldest }) {
  const what = `${projector} has ${count(letters, kind === "permanent" ? "dead letter" : `${kind} letter`)}`;
  return { tone: "warn", what, since: oldest, open: ["Review and redrive", link(["letters"], { projector })] };
}

/** @returns {Generator<Problem>} the problems in an answer of /v1/processes */
function* processProblems({ processes = [], blocked = [], pauses = [] } = {}) {
  for (const { service, calls, error } of blocked)
    yield {
      what: `${service} has ${count(calls, "blocked call")}`,
      why: error,
      command: cli("check"),
      at: ["processes"],
    };
  for (const { kind, name, since, reason } of pauses) {
    const command = cli("processes", "continue", ...(kind === "service" ? ["--service"] : []), name);
    const hint = `To end the pause: \`${command}\``;
    const at = kind === "service" ? ["processes"] : ["processes", name];
    yield { tone: "warn", what: `The calls of ${kind} ${name} are paused`, since, why: reason, hint, at };
  }
  for (const { name, stuck } of processes.filter((process) => process.stuck)) {
    const open = ["Review", link(["processes", name], { status: "stuck" })];
    yield { tone: "warn", what: `${name} has ${count(stuck, "stuck instance")}`, open, at: ["processes", name] };
  }
}

export function Problems({ of }) {
  return of.map(
    ({ tone = "bad", what, since, why, hint, command, open }) => html`
    <div class="notice problem ${tone}">
      <div class="heading">
        <p><strong>${what}</strong>${since && ` since ${clock(since)} (${ago(since)})`}</p>
        ${open && html`<a class="button small" href=${open[1]}>${open[0]}</a>`}
      </div>
      ${why && html`<p><${Message} text=${why} /></p>`}
      ${hint && html`<p><${Message} text=${hint} /></p>`}
      ${command && html`<${Command} text=${command} />`}
    </div>`,
  );
}
