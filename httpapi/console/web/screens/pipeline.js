import { html } from "../lib/preact-htm.min.js";
import { ago, bytes, clip, clock, count, duration, number, sum } from "../format.js";
import { link } from "../route.js";
import { Chart } from "../parts/chart.js";
import { cli, Commands, curl } from "../parts/commands.js";
import { Badge, Card, Notes, Page, Table } from "../parts/layout.js";
import { Nodes } from "../parts/nodes.js";
import { Preparation } from "../parts/preparation.js";
import { placeOf, Problems, problemsAt } from "../parts/problems.js";
import { isLate, Jobs, lag, Parked, State, worstFirst } from "../parts/progress.js";
import { Recoveries } from "../parts/recoveries.js";
import { useOutdated } from "../parts/states.js";

const columns = [
  { title: "Projector", cell: (p) => html`<a href=${screenOf(p)}>${p.projector}</a>` },
  { title: "State", cell: (p) => html`<${State} of=${p} />` },
  { title: "Lag", cell: lag },
  { title: "Per second", numeric: true, cell: (p) => number(p.rate) },
  { title: "Processed", numeric: true, cell: (p) => number(p.view ? p.documents + p.deletes : p.events) },
  { title: "Dead letters", numeric: true, cell: (p) => html`<${Parked} of=${p} />` },
];

function screenOf(projector) {
  const place = placeOf(projector) ?? ["events"];
  return link(place[0] === "relays" ? ["relays"] : place);
}

/** The start page: what is wrong, and how changes flow from the source to the sinks. */
export function Pipeline({ status, rates, problems: all }) {
  const problems = problemsAt(all);
  const late = status.projectors.filter(isLate).length;
  const explained = problems.some((problem) => problem.tone !== "warn");
  const outdated = useOutdated();
  const tone = explained || !status.ready ? "bad" : problems.length || late ? "warn" : "good";
  const pace = late ? `${count(late, "projector")} late` : "healthy";
  const verdict = problems.length ? count(problems.length, "problem") : status.ready ? pace : "not ready";
  const ready = outdated ? html`<${Badge}>state unknown<//>` : html`<${Badge} tone=${tone}>${verdict}<//>`;
  return html`
    <${Page} title="Pipeline" lead="Changes on their way from Postgres into documents." actions=${ready}>
      <${Problems} of=${problems} />
      <${Notes} notes=${explained ? [] : (status.not_ready ?? [])} />
      <${Stages} ...${status} />
      <${Preparation} of=${status.preparation} />
      ${status.cluster && html`<${Nodes} />`}
      <div class="columns three">
        <${Chart} title="Changes per second" rates=${rates} member="events" format=${number} least=${10} />
        <${Chart} title="Documents per second" rates=${rates} member="documents" format=${number} least=${10} />
        <${Chart} title="Lag of the slowest view" rates=${rates} member="lag_seconds" format=${duration} least=${0.1} />
      </div>
      <${Jobs} jobs=${status.jobs} />
      <${Card} title="Projectors" aside="counted since ${clock(status.started)}">
        <${Table} columns=${columns} rows=${worstFirst(status.projectors)} keyOf=${(p) => p.projector} empty="No view is deployed." />
      <//>
      <${Recoveries} of=${status.recoveries} />
      <${Commands} of=${[cli("status"), curl("/v1/status/stream", "-N")]} />
    <//>`;
}

function Stages({ deployment, source, journal, mirror, load, projectors, disks }) {
  const ofViews = projectors.filter((p) => p.view && p.state !== "frozen");
  const when = useOutdated() ? clock : ago;
  const running = ofViews.filter((p) => p.state === "running").length;
  const store = (name, word) => (disks?.some((disk) => disk.store === name) ? ["bad", "waiting"] : ["good", word]);
  const stage = (title, [tone, word], ...lines) => html`
    <li class="card">
      <div class="heading"><h2>${title}</h2><${Badge} tone=${tone}>${word}<//></div>
      <div>${lines.map((line) => html`<p class="muted">${line}</p>`)}</div>
    </li>`;
  const stages = [
    stage(
      "Postgres",
      source.connected ? ["good", "connected"] : ["bad", "offline"],
      clip(`database ${deployment.split("/")[1]}`, 26),
      `slot keeps ${bytes(source.slot?.retained_bytes ?? source.lag_bytes)}`,
    ),
    stage(
      "Journal",
      store("journal", "recording"),
      `at ${journal.lsn}`,
      journal.time ? `last change ${when(journal.time)}` : "no change yet",
    ),
    stage(
      "Mirror",
      load.loading ? ["busy", "loading"] : store("mirror", "following"),
      `at ${mirror.lsn}`,
      load.loading ? `${count(load.rows, "row")} loaded` : "all tables loaded",
    ),
    stage(
      "Sinks",
      [running === ofViews.length ? "good" : "warn", `${running} of ${ofViews.length} running`],
      [...new Set(ofViews.map((p) => p.sink))].join(", "),
      `${count(sum(ofViews, "documents"), "document")} written`,
    ),
  ];
  return html`<ol class="stages">${stages}</ol>`;
}
