// The last recoveries from gaps of the source.
import { html } from "../lib/preact-htm.min.js";
import { clip, clock, count, duration, number, secondsBetween, tableName } from "../format.js";
import { Badge, Card, Table } from "./layout.js";

const tones = { running: "busy", done: "good", superseded: "plain" };

const progress = (r) =>
  r.ended
    ? `took ${duration(secondsBetween(r.began, r.ended))}`
    : `${r.tables_done} of ${count(r.tables_total, "table")}`;

function found({ compared, differences, repeated }) {
  let text = count(differences, "difference");
  if (!compared) text = differences ? `some tables loaded again, ${text} in the others` : "tables loaded again";
  return repeated ? `${text}, ${count(repeated, "row")} sent again` : text;
}

const columns = [
  { title: "Began", cell: (r) => clock(r.began) },
  { title: "Reason", cell: (r) => html`<span title=${r.what.join("; ")}>${r.reasons.join(", ")}</span>` },
  { title: "State", cell: (r) => html`<${Badge} tone=${tones[r.state]}>${r.state}<//>` },
  { title: "Progress", cell: progress },
  { title: "Found", cell: found },
  {
    title: "Tables",
    cell: (r) => clip(r.tables.map((t) => `${tableName(t.table)} ${number(t.changes)}`).join(", "), 120),
  },
];

export const Recoveries = ({ of }) =>
  of && html`<${Card} title="Recoveries"><${Table} columns=${columns} rows=${of} keyOf=${(r) => r.number} /><//>`;
