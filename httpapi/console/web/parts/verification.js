// The result of the last comparison of a view's documents. The daemon keeps it until it stops.
import { html } from "../lib/preact-htm.min.js";
import { ago, clip, clock, count, number } from "../format.js";
import { link } from "../route.js";
import { cli } from "./commands.js";
import { Badge, Card, Notes, Table } from "./layout.js";
import { CutOff } from "./states.js";

const wrongIn = (s) => s.missing + s.extra + s.different;

const unrepaired = ({ sinks, wrong_indexes: indexes = [] }) =>
  sinks.some((s) => wrongIn(s) > s.repaired) || indexes.some((index) => !index.repaired);

/** Reports whether the command verify would fail with this result. */
export const hasFailed = (result) => unrepaired(result) || result.sinks.some((s) => s.uncomposable);

/** Returns one line for each sink. It names every kind of document that is not known to be right. */
export function summaryOf({ sinks, wrong_indexes: indexes = [] }) {
  const line = (s) => {
    const rare = {
      repaired: s.repaired,
      "cannot be composed": s.uncomposable,
      "changed too often to be compared": s.unsettled,
      "expired and not compared": s.expired,
    };
    const counts = Object.entries({ compared: s.compared, different: s.different, missing: s.missing, extra: s.extra });
    const all = [...counts, ...Object.entries(rare).filter(([, n]) => n)];
    return `${s.sink}: ${all.map(([what, n]) => `${number(n)} ${what}`).join(", ")}.`;
  };
  const index = ({ table, columns, summary, repaired }) =>
    `The mirror's ${summary ? "summary" : "index"} of ${table} (${columns.join(", ")}) ${repaired ? "was repaired" : "is wrong"}.`;
  return [...indexes.map(index), ...sinks.map(line)].join("\n");
}

/** job is the answer of GET /v1/views/{view}/verify. repair starts a repair; it is absent if the user may not. */
export function Verification({ job: { view, state, finished, result, error }, repair }) {
  if (state === "running") return null;
  const failed = state === "failed" || hasFailed(result);
  const aside = html`${clock(finished)} (${ago(finished)})<${Badge} tone=${failed ? "bad" : "good"}>${failed ? "failed" : "passed"}<//>`;
  return html`
    <${Card} title="Last verification" class="verification" aside=${aside}>
      ${state === "failed" ? html`<${Notes} notes=${[error]} tone="bad" />` : html`<${Findings} ...${{ view, result, repair }} />`}
    <//>`;
}

function Findings({ view, result, result: { sinks, seed }, repair }) {
  const rows = sinks.flatMap(({ sink, differences }) => differences.map((difference) => ({ sink, ...difference })));
  const unlisted = sinks.reduce((total, s) => total + wrongIn(s), 0) - rows.length;
  const columns = [
    { title: "Document", cell: ({ id }) => html`<a href=${link(["views", view, id])}>${id || '""'}</a>` },
    { title: "Sink", cell: (row) => row.sink },
    {
      title: "Found",
      cell: ({ kind, note, repaired }) => [kind, note, repaired && "repaired"].filter(Boolean).join(", "),
    },
    { title: "Fields", cell: ({ fields = [] }) => clip(fields.map((field) => field.path).join(", "), 80) },
  ];
  const letters = ({ sink, reason, dead_letters: parked }) => html`
    <p class="notice bad">
      ${sink}: <code>${reason}</code>${" "}
      ${parked && html`<a href=${link(["letters"], { projector: `${view}.${sink}` })}>Review ${count(parked, "dead letter")}</a>`}
    </p>`;
  return html`
    <p class="lines">${seed && "Only a sample was compared.\n"}${summaryOf(result)}</p>
    ${sinks.filter((s) => s.reason).map(letters)}
    ${rows.length > 0 && html`<${Table} columns=${columns} rows=${rows} />`}
    ${unlisted > 0 && html`<${CutOff}>The list leaves out ${count(unlisted, "more difference")}.<//>`}
    ${
      unrepaired(result) &&
      html`
      <p>To correct them: <code>${cli("verify", view, "--full", "--repair")}</code></p>
      ${repair && html`<div><button onClick=${repair}>Repair</button></div>`}`
    }`;
}
