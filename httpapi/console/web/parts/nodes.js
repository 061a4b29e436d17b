// The nodes of a cluster, and the duties that they hold.
import { html } from "../lib/preact-htm.min.js";
import { useResource } from "../hooks.js";
import { link } from "../route.js";
import { Badge, Card, Name, Notes, Table } from "./layout.js";
import { Loaded } from "./states.js";

function stateOf(node) {
  if (!node.alive) return ["bad", "down"];
  if (node.digest_differs) return ["bad", "other settings"];
  return node.ready ? ["good", "ready"] : ["warn", "not ready"];
}

function State({ of: node }) {
  const [tone, word] = stateOf(node);
  const reasons = [node.waiting, node.unreachable && `cannot reach ${node.unreachable.join(", ")}`].filter(Boolean);
  return html`
    <div>
      <${Badge} tone=${tone}>${word}<//>
      ${node.alive && reasons.map((reason) => html`<p class="muted">${reason}</p>`)}
    </div>`;
}

function Duties({ of }) {
  const duty = ({ name, term }) => {
    const view = name.match(/^view\/(.*)/)?.[1];
    return view ? html`<a href=${link(["views", view])}><${Name} of=${view} /></a>` : `${name} (term ${term})`;
  };
  return html`<div>${of.length ? of.map((one, i) => [i > 0 && ", ", duty(one)]) : "none"}</div>`;
}

function columnsOf({ leader, duties }) {
  const heldBy = (node) => duties.filter((duty) => duty.held && duty.node === node.name);
  return [
    { title: "Node", cell: (node) => html`<${Name} of=${node.name} />` },
    { title: "Role", cell: (node) => (node.name === leader ? "leader" : "follower") },
    { title: "State", cell: (node) => html`<${State} of=${node} />` },
    { title: "Duties", cell: (node) => html`<${Duties} of=${heldBy(node)} />` },
    { title: "Version", cell: (node) => html`<${Name} of=${node.version} />` },
  ];
}

function notesOf({ node, leader, reachable, nodes, duties }) {
  if (!reachable) return [`Node ${node} cannot reach the state of the cluster, so this list may be outdated.`];
  const vacant = duties.filter((duty) => !duty.held).map((duty) => duty.name);
  const standby = nodes.some((other) => other.name !== leader && other.ready && !other.digest_differs);
  return [
    vacant.length > 0 && `No live node holds ${vacant.join(", ")}.`,
    leader && !standby && "No other node is ready to take over.",
  ].filter(Boolean);
}

/** It does not use the status, because the stream of the status pauses while no node leads. */
export function Nodes() {
  const from = useResource("/v1/cluster", { every: 1000 });
  return html`
    <${Card} title="Nodes" class="nodes" aside=${from.data && `as node ${from.data.node} sees them`}>
      <${Loaded} from=${from}>${(cluster) => html`
        <${Notes} notes=${notesOf(cluster)} />
        <${Table} columns=${columnsOf(cluster)} rows=${cluster.nodes} keyOf=${(node) => node.name} empty="No node runs." />`}<//>
    <//>`;
}
