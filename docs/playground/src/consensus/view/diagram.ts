import { html, nothing, svg, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import { colorStyle } from "../../controls.ts";
import type { Controller } from "../controller.ts";
import type { Envelope } from "../model/cluster.ts";
import { ELECTION_TIMEOUT_MS, type MessageLabel, type NodeId, NODES } from "../model/replica.ts";

const WIDTH = 340;
const HEIGHT = 304;
/** The corners of a pentagon. */
const CENTERS: Readonly<Record<NodeId, Point>> = {
  A: { x: 170, y: 46 },
  B: { x: 294, y: 128 },
  C: { x: 250, y: 258 },
  D: { x: 90, y: 258 },
  E: { x: 46, y: 128 },
};
const NODE_RADIUS = 40;
/** Messages travel this far to the right of their link, so that opposite ones do not overlap. */
const LANE_OFFSET = 6;
/** The longest random timeout fills the ring of a timer. */
const FULL_TIMER_MS = 2 * ELECTION_TIMEOUT_MS;
const LINKS = NODES.flatMap((node, at) => NODES.slice(at + 1).map((peer) => [node, peer] as const));

interface Point {
  readonly x: number;
  readonly y: number;
}

/** The nodes, their links and the messages on them. Links and messages also have buttons elsewhere. */
export function diagram(controller: Controller): TemplateResult {
  const { cluster } = controller.run;
  const messages = [...cluster.delivered, ...cluster.inFlight];
  return html`<div class="diagram" role="group" aria-label="Nodes">
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" aria-hidden="true">
      ${LINKS.map(([node, peer]) => link(controller, node, peer))}
      ${repeat(
        messages,
        ({ id }) => id,
        (envelope) => message(controller, envelope),
      )}
    </svg>
    ${NODES.map((id) => nodeButton(controller, id))}
  </div>`;
}

/** An arrowhead that points right. It is filled for a request and hollow for a reply. */
export function messageShape({ topic, kind }: MessageLabel): TemplateResult {
  return svg`<path class="shape ${topic} ${kind}" d="M10 0 -9 5.5 -6 0 -9 -5.5Z" />`;
}

function nodeButton(controller: Controller, id: NodeId): TemplateResult {
  const { cluster } = controller.run;
  const { role, term, termLabel } = cluster.state(id);
  const timerMs = cluster.electionTimerMs(id);
  const status = cluster.status(id);
  const { x, y } = CENTERS[id];
  const termText =
    term === 0
      ? `no ${cluster.protocol.words.term}`
      : `${cluster.protocol.words.term} ${termLabel}`;
  const condition = status === "running" ? role : status;
  const color = term === 0 ? "--color: var(--vp-c-text-3)" : colorStyle(term - 1);
  return html`<button
    type="button"
    data-node=${id}
    class="node ${role} ${status}"
    style="left: ${(100 * x) / WIDTH}%; top: ${(100 * y) / HEIGHT}%; ${color}"
    aria-label="Node ${id}: ${status === "paused" ? `paused ${role}` : condition}, ${termText}"
    title=${timerMs === undefined ? nothing : `Election timer: ${timerMs} ms left`}
    aria-pressed=${id === controller.selected}
    @click=${() => controller.select(id)}
  >
    <b>${id}</b><span>${condition === "pre-candidate" ? "pre-vote" : condition}</span>
    <small>${termText}</small>
    ${timerMs === undefined ? nothing : timer(timerMs)}
  </button>`;
}

function timer(leftMs: number): TemplateResult {
  return html`<svg class="timer" viewBox="0 0 80 80" aria-hidden="true">
      <circle
        cx="40"
        cy="40"
        r="37.5"
        pathLength=${FULL_TIMER_MS}
        style="stroke-dasharray: ${leftMs} ${FULL_TIMER_MS}"
      />
    </svg>
    <small class="time-left">${leftMs} ms</small>`;
}

function link(controller: Controller, node: NodeId, peer: NodeId): TemplateResult {
  const isCut = controller.run.cluster.isCut(node, peer);
  const a = CENTERS[node];
  const b = CENTERS[peer];
  const path = `M${a.x} ${a.y} ${b.x} ${b.y}`;
  const toggle = (): void => controller.act({ type: isCut ? "heal" : "cut", node, peer });
  return svg`<g class=${isCut ? "wire cut" : "wire"} @click=${toggle}>
    <title>${isCut ? "Heal" : "Cut"} the link between ${node} and ${peer}</title>
    <path class="target" d=${path} /><path class="line" d=${path} />
    ${isCut ? svg`<path class="cross" d="M${(a.x + b.x) / 2 - 4} ${(a.y + b.y) / 2 - 4}l8 8m0 -8l-8 8" />` : nothing}
  </g>`;
}

/** Draws a message in a frame whose x axis runs from its sender to its receiver. */
function message(controller: Controller, envelope: Envelope): TemplateResult {
  const { cluster } = controller.run;
  const { id, from, to, label } = envelope;
  const a = CENTERS[from];
  const b = CENTERS[to];
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  const degrees = (Math.atan2(b.y - a.y, b.x - a.x) * 180) / Math.PI;
  const lane = cluster.inFlight.filter((each) => each.from === from && each.to === to);
  const place = lane.indexOf(envelope);
  // The oldest message is in front. A message on a cut link stays before the cut.
  const end = cluster.isCut(from, to) ? length / 2 : length - NODE_RADIUS;
  const x = place < 0 ? length : end - ((end - NODE_RADIUS) * (place + 1)) / (lane.length + 1);
  const drop = (): void => {
    if (place >= 0) controller.act({ type: "drop", ids: [id] });
  };
  return svg`<g transform="translate(${a.x} ${a.y}) rotate(${degrees}) translate(0 ${LANE_OFFSET})">
    <g class=${place < 0 ? "message delivered" : "message"} style="transform: translateX(${x}px)" @click=${drop}>
      <title>Drop: ${label.text}</title>
      <circle r="13" />${messageShape(label)}
    </g>
  </g>`;
}
