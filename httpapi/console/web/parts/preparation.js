// The views that `apply --prepare` builds, and that readers do not see yet.
import { html } from "../lib/preact-htm.min.js";
import { ago, clock } from "../format.js";
import { Badge, Card, Message, Name, Table } from "./layout.js";

const tones = { waiting: "plain", building: "busy", prepared: "good", failed: "bad" };

const meanings = { building: "It is built beside the live documents.", prepared: "It is built, and follows changes." };

const columns = [
  { title: "View", cell: (v) => html`<${Name} of=${v.view} />` },
  { title: "State", cell: (v) => html`<${Badge} tone=${tones[v.state]}>${v.state}<//>` },
  { title: "Details", cell: (v) => html`<p><${Message} text=${v.why ?? meanings[v.state] ?? ""} /></p>` },
];

/** Shows the preparation of a status, if it has one. With a view, it shows only that view's part. */
export function Preparation({ of, view }) {
  const rows = of?.views.filter((v) => !view || v.view === view);
  if (!of || (view && !rows.length)) return null;
  return html`
    <${Card} title="Prepared deployment" class="preparation" aside="since ${clock(of.since)} (${ago(of.since)})">
      <p>Readers see none of this yet. After the migrations, switch with <code>lanternist apply --wait</code>.</p>
      <${Table} columns=${columns} rows=${rows} keyOf=${(v) => v.view} empty="No view changes." />
    <//>`;
}
