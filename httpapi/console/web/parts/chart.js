import { html, useEffect, useRef, useState } from "../lib/preact-htm.min.js";
import { clock } from "../format.js";
import { Card } from "./layout.js";

const height = 134;
const shortestSpan = 60; // seconds

/** One member of the rates over time. The heading has the latest value, or the one under the pointer. */
export function Chart({ title, rates, member, format, least }) {
  const box = useRef();
  const plot = useRef();
  const [pointed, setPointed] = useState(null);
  const values = rates.map((rate) => rate[member]);
  useEffect(() => {
    const element = box.current;
    plot.current = new uPlot(optionsFor(element, format, least, setPointed), [[], []], element);
    const resizing = new ResizeObserver(() => plot.current.setSize({ width: element.clientWidth, height }));
    resizing.observe(element);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.onchange = () => plot.current.redraw(false);
    return () => {
      scheme.onchange = null;
      resizing.disconnect();
      plot.current.destroy();
    };
  }, []);
  useEffect(() => plot.current.setData([rates.map((rate) => Date.parse(rate.time) / 1000), values]), [rates]);
  const peak = `peak ${format(Math.max(0, ...values))}`;
  return html`
    <${Card} title=${title} aside=${rates[pointed] ? clock(rates[pointed].time) : peak}>
      <p class="figure">${format(values[pointed] ?? values.at(-1) ?? 0)}</p>
      <div class="chart ${member}" ref=${box} role="img" aria-label="${title}, ${peak}" />
    <//>`;
}

/** The label of a time on the axis. The first one has the zone in a second line. */
function tick(seconds, i) {
  const [time, zone] = clock(seconds * 1000)
    .split(" ")
    .slice(-2);
  return i ? time : `${time}\n${zone}`;
}

/** The colours are read from the element's style at each drawing, so that they follow the colour scheme. */
function optionsFor(element, format, least, point) {
  const colour = (property) => () => getComputedStyle(element)[property];
  const axis = { stroke: colour("color"), ticks: { show: false }, font: "11px system-ui" };
  return {
    width: element.clientWidth,
    height,
    padding: [8, 34, 0, 0], // half of the widest label
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    hooks: { setCursor: [(plot) => point(plot.cursor.idx)] },
    scales: {
      x: { range: (_, from, to) => [Math.min(from, to - shortestSpan), to] },
      y: { range: (_, __, highest) => [0, Math.max(highest * 1.1, least)] },
    },
    axes: [
      {
        ...axis,
        size: 34,
        space: 80,
        grid: { show: false },
        values: (_, times) => times.map(tick),
      },
      {
        ...axis,
        size: 50,
        grid: { stroke: colour("borderTopColor"), width: 1 },
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [{}, { stroke: colour("stroke"), fill: colour("fill"), width: 1.5, points: { show: false } }],
  };
}
