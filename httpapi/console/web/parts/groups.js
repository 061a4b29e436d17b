// The groups of a search, as a chart and as a table.
import { html, useEffect, useRef, useState } from "../lib/preact-htm.min.js";
import { clip, count, number, plain } from "../format.js";
import { unquoted } from "./filter.js";
import { Card, Chooser, Notes, Table } from "./layout.js";
import { CutOff } from "./states.js";
import { isPersonal, Value } from "./values.js";

const height = 240;
const linesShown = 10; // until the user chooses others; the style sheet has a colour for each
const periodsMax = 2000; // of an axis that includes the periods without a group
const rowsShown = 12;
const letterWidth = 7; // pixels

const name = String.raw`"(?:\\.|[^"\\])*"|[^,()]+`;
const keyPattern = new RegExp(String.raw`\s*(?:(\w+)\s*\(\s*(${name})[^)]*\)|(${name}))\s*,?`, "g");

/** Returns the path and the period of each key of the parameter group_by. */
const keysOf = (text) =>
  [...text.matchAll(keyPattern)].map(([, period, inner, path]) => ({ period, path: unquoted((inner ?? path).trim()) }));

/** Returns what the chart shows: the statistic of the order, the sum of the first field of stats, or the count. */
function measureOf(groups, order) {
  const [, statistic, field] = order?.match(/(sum|avg|min|max)\s*\((.*)\)/) ?? [];
  const path = field ? unquoted(field.trim()) : !/count/.test(order) && groups[0]?.stats?.[0].field;
  if (!path) return { title: "count", absent: 0, of: (group) => group.count };
  const member = statistic ?? "sum";
  const of = (group) => {
    const value = group.stats?.find((stats) => stats.field === path)?.[member];
    return value === undefined ? null : Number(plain(value));
  };
  return { title: `${member} of ${path}`, absent: member === "sum" ? 0 : null, of };
}

const labelOf = (group, keys) => keys.map(({ path }) => plain(group.key[path]) || '""').join(", ");

/** Returns a column of the table that draws the measure of each group as a bar. */
function barColumn(groups, measure) {
  const values = groups.map((group) => measure.of(group) ?? 0);
  const [least, most] = [Math.min(0, ...values), Math.max(0, ...values)];
  const share = (value) => `${(100 * value) / (most - least || 1)}%`;
  const cell = (group) => {
    const value = measure.of(group) ?? 0;
    return html`<span class="bar" style=${{ marginLeft: share(Math.min(value, 0) - least), width: share(Math.abs(value)) }} />`;
  };
  return { title: `${measure.title}, drawn`, cell };
}

/** Rounds a mean to eight digits, but keeps all digits before the point. */
const shortened = (mean) => (Math.abs(mean) < 1e8 ? Number(mean.toPrecision(8)) : Math.round(mean));

const minutes = { minute: 1, "5minutes": 5, "15minutes": 15, hour: 60, day: 24 * 60, week: 7 * 24 * 60 };

/** Returns the beginning of the next period. Times are in milliseconds. */
function next(time, period) {
  const [date, months] = [new Date(time), { month: 1, quarter: 3, year: 12 }[period]];
  return months ? date.setUTCMonth(date.getUTCMonth() + months) : time + minutes[period] * 6e4;
}

/** Returns some times in their order, with the periods between them unless those are too many. */
function withGaps(times, period) {
  const known = [...new Set(times)].sort((a, b) => a - b);
  const all = [];
  for (const [i, first] of known.entries()) {
    all.push(first);
    for (let time = next(first, period); time < known[i + 1]; time = next(time, period)) {
      if (all.push(time) > periodsMax) return known;
    }
  }
  return all;
}

/** Returns one line for each value of the other keys, the largest first. `axis` is the key that has a period. */
function linesOf(groups, keys, axis, measure, complete) {
  const [{ path, period }, others] = [axis, keys.filter((key) => key !== axis)];
  const timeOf = (group) => Date.parse(group.key[path]);
  const dated = groups.filter((group) => /^\d{4}-[^ ]*$/.test(group.key[path]));
  const times = withGaps(dated.map(timeOf), period);
  const size = (list) => list.reduce((total, group) => total + Math.abs(measure.of(group)), 0);
  const lines = [...Map.groupBy(dated, (group) => labelOf(group, others))].sort(([, a], [, b]) => size(b) - size(a));
  const lineOf = ([label, list]) => {
    const values = new Map(list.map((group) => [timeOf(group), measure.of(group)]));
    return { label, values: times.map((time) => (values.has(time) || !complete ? values.get(time) : measure.absent)) };
  };
  const textOf = (iso) =>
    minutes[period] < minutes.day ? `${iso.slice(0, 16).replace("T", " ")} UTC` : iso.slice(0, 10);
  return {
    labels: times.map((time) => textOf(new Date(time).toISOString())),
    names: lines.map(([label]) => label),
    seriesOf: (names) => lines.filter(([label]) => names.includes(label)).map(lineOf),
    undated: groups.length - dated.length,
  };
}

/** The groups of an answer. Personal data is masked in the table, and is not drawn. */
export function Groups({ answer, by, order, personal }) {
  const [all, setAll] = useState(false);
  const { groups, more_groups: more, approximate_groups: approximate } = answer;
  const [keys, measure] = [keysOf(by), measureOf(groups, order)];
  const fields = groups[0]?.stats?.map((stats) => stats.field) ?? [];
  const drawn = groups.length > 0 && ![...keys.map((key) => key.path), ...fields].some((p) => isPersonal(p, personal));
  const axis = keys.find((key) => key.period);
  const cell = (value, path) => html`<${Value} bare value=${value} limit=${48} masked=${isPersonal(path, personal)} />`;
  const statistic = (path, i, member) => ({
    title: `${member} of ${clip(path, 20)}`,
    numeric: true,
    cell: ({ stats: { [i]: stats } }) =>
      cell(member === "avg" && stats.count ? shortened(Number(plain(stats.avg))) : stats[member], path),
  });
  const columns = [
    ...keys.map(({ path }) => ({ title: clip(path, 20), cell: (group) => cell(group.key[path], path) })),
    ...(drawn && !axis ? [barColumn(groups, measure)] : []),
    { title: "count", numeric: true, cell: (group) => group.count },
    ...fields.flatMap((path, i) => ["sum", "avg", "min", "max"].map((member) => statistic(path, i, member))),
  ];
  const hidden = !all && groups.length > rowsShown;
  return html`
    <${Card} title="${more ? "More than " : ""}${count(groups.length, "group")}" aside=${drawn && axis && measure.title}>
      ${drawn && axis && html`<${Lines} ...${linesOf(groups, keys, axis, measure, !more)} title=${measure.title} />`}
      <${Notes} notes=${approximate ? ["A group may be missing, or lack documents."] : []} tone="busy" />
      <${Table} columns=${columns} rows=${all ? groups : groups.slice(0, rowsShown)} empty="No groups." />
      ${hidden && html`<${CutOff} more=${[`Show ${count(groups.length, "group")}`, () => setAll(true)]}>The table has the first ${rowsShown}.<//>`}
      ${more && html`<${CutOff}>Only the first ${number(groups.length)} groups were read. To see others, add a filter or change their order.<//>`}
    <//>`;
}

/** The chart of the largest lines, or of those that the user has chosen. */
function Lines({ title, labels, names, seriesOf, undated }) {
  const [choice, choose] = useState();
  const chosen = choice?.filter((name) => names.includes(name)) ?? names.slice(0, linesShown);
  const omitted = names.filter((name) => !chosen.includes(name));
  return html`
    ${labels.length > 0 && html`<${Plot} title=${title} labels=${labels} series=${seriesOf(chosen)} />`}
    ${undated > 0 && html`<${CutOff}>The chart leaves out ${count(undated, "group")} without a time.<//>`}
    ${omitted.length > 0 && html`<${CutOff}>The chart leaves out ${count(omitted.length, "line")}: ${clip(omitted.join("; "), 200)}<//>`}
    ${names.length > 1 && html`<${Chooser} title="Lines" offered=${names} chosen=${chosen} choose=${choose} />`}`;
}

/** The legend has the values under the pointer. Labels are drawn on the canvas, so they stay text. */
function Plot({ title, labels, series }) {
  const box = useRef();
  const legend = useRef();
  const [pointed, setPointed] = useState(null);
  useEffect(() => {
    const element = box.current;
    const data = [labels.map((_, i) => i), ...series.map(({ values }) => values.map((value) => value ?? null))];
    const plot = new uPlot(optionsFor(element, [...legend.current.children], labels, setPointed), data, element);
    const resizing = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    resizing.observe(element);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.onchange = () => plot.redraw(false);
    return () => {
      scheme.onchange = null;
      resizing.disconnect();
      plot.destroy();
    };
  }, [JSON.stringify([labels, series])]);
  const at = labels[pointed];
  const item = ({ label, values }) =>
    html`<li>${clip(label || title, 40)} <span class="muted">${values[pointed]?.toLocaleString("en")}</span></li>`;
  return html`
    <div class="chart groups" ref=${box} role="img" aria-label="Lines: ${title}" />
    <div class="row"><ul class="row legend" ref=${legend}>${series.map(item)}</ul><span>${at && clip(at, 80)}</span></div>`;
}

/** Each series has the colour of its item in the legend. Colours are read at each drawing, so they follow the scheme. */
function optionsFor(element, items, labels, point) {
  const colour = (of, property) => () => getComputedStyle(of)[property];
  const axis = { stroke: colour(element, "color"), ticks: { show: false }, font: "11px system-ui" };
  const letters = labels[0].length;
  const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
  const seriesOf = (item) => {
    const stroke = colour(item, "stroke");
    return { stroke, width: 2, points: { fill: stroke } };
  };
  return {
    width: element.clientWidth,
    height,
    padding: [8, (letters * letterWidth) / 2, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    hooks: { setCursor: [(plot) => point(plot.cursor.idx)] },
    scales: {
      x: { time: false, range: [-0.5, labels.length - 0.5] },
      y: { range: (_, least, most) => [Math.min(least * 1.1, 0), most > 0 || least < 0 ? Math.max(most * 1.1, 0) : 1] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: letters * letterWidth + 6,
        incrs: [1, 2, 3, 6, 12, 24, 50, 100, 200, 500, 1000, 2000, 5000, 10000],
        grid: { show: false },
        values: (_, places) => places.map((i) => labels[i] ?? ""),
      },
      {
        ...axis,
        size: 50,
        grid: { stroke: colour(element, "borderTopColor"), width: 1 },
        values: (_, ticks) => ticks.map(compact.format),
      },
    ],
    series: [{}, ...items.map(seriesOf)],
  };
}
