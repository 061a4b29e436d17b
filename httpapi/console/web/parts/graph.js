// The graph of a process. Nodes form one column and list their transitions, so that no two labels overlap. All
// transitions to one node share a vertical lane.
import { html } from "../lib/preact-htm.min.js";
import { clip, number } from "../format.js";

const [width, titleHeight, lineHeight, gap, laneWidth] = [290, 32, 18, 12, 12];

/** Gives each node its place, and each edge the heights at which it leaves and arrives. */
function layOut({ nodes, edges }) {
  // Loops come first, then the farthest targets, so that the lines of one node do not cross.
  const rank = ({ from, to }) => (from === to ? nodes.length : nodes.findIndex((node) => node.id === to));
  let y = 2;
  const boxes = nodes.map((node) => {
    const leaving = edges.filter((edge) => edge.from === node.id).sort((a, b) => rank(b) - rank(a));
    const lines = leaving.map((edge, i) => ({ ...edge, y: y + titleHeight + i * lineHeight + 5 }));
    const box = { ...node, y, lines, height: titleHeight + lines.length * lineHeight + 2 };
    y += box.height + gap;
    return box;
  });
  const lines = boxes.flatMap((box) => box.lines);
  const spans = boxes.map((box) => {
    const arrival = box.y + titleHeight / 2;
    const starts = lines.filter((line) => line.to === box.id && line.from !== box.id).map((line) => line.y);
    return { arrival, starts, top: Math.min(arrival, ...starts), bottom: Math.max(arrival, ...starts) };
  });
  spans.sort((a, b) => a.bottom - a.top - (b.bottom - b.top));
  for (const span of spans) {
    const taken = spans
      .filter((other) => other.top <= span.bottom && span.top <= other.bottom)
      .map((other) => other.lane);
    for (span.lane = 0; taken.includes(span.lane);) span.lane++;
  }
  return { boxes, spans, height: y };
}

function arrows({ arrival, starts, lane }) {
  const x = width + (lane + 1) * laneWidth;
  return starts.map((y) => {
    const turn = 6 * Math.sign(arrival - y);
    return html`<path d="M${width} ${y}H${x}q6 0 6 ${turn}V${arrival - turn}q0 ${turn} -6 ${turn}H${width + 2}m6 -4l-6 4l6 4" />`;
  });
}

function numbersOf({ instances, stuck }) {
  if (stuck) return ["bad", `${number(stuck)} of ${number(instances)} stuck`];
  return instances ? ["busy", number(instances)] : [];
}

/** stateOf returns the tone and the text of a node. By default, that is the number of its instances. */
export function Graph({ graph, stateOf = numbersOf }) {
  const { boxes, spans, height } = layOut(graph);
  const nameOf = (id) => graph.nodes.find((node) => node.id === id)?.label || id;
  const transition = ({ from, to, label = "" }, limit) => {
    const target = from === to ? "↺" : `→ ${nameOf(to)}`;
    return `${clip(label, Math.max(12, limit - target.length))} ${target}`;
  };
  const node = (box) => html`
    <g class=${stateOf(box)[0]}>
      <rect x="1" y=${box.y} width=${width - 1} height=${box.height} rx="8" />
      <text class="title" x="12" y=${box.y + 21}>${clip(nameOf(box.id), 24)}</text>
      <text class="state" x=${width - 10} y=${box.y + 21}>${stateOf(box)[1]}</text>
      ${box.lines.map(
        (line) => html`
        <text x=${width - 10} y=${line.y + 4}><title>${transition(line, Infinity)}</title>${transition(line, 43)}</text>`,
      )}
    </g>`;
  const lanes = Math.max(...spans.map((span) => span.lane)) + 2;
  return html`
    <svg class="graph" viewBox="0 0 ${width + lanes * laneWidth} ${height}" role="group" aria-label="States and transitions">
      ${spans.map(arrows)}${boxes.map(node)}
    </svg>`;
}
