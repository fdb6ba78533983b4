import { html, nothing, svg, type TemplateResult } from "lit-html";
import { colorStyle } from "../controls.ts";
import { type Outcome, type Request, waitingAt } from "./experiment.ts";

const WIDTH = 320;
const LANE_HEIGHT = 30;
const CLIENTS_X = 52;
/** The paths from the clients become horizontal here. */
const LANE_X = 96;
/** The place of the request that a server is handling. The others queue to its left. */
const SERVER_X = 250;
const SPACING = 10;
const MAX_DRAWN_PLACES = 14;
/** Real travel is too quick to see, so a dot leaves this long before its request starts. */
const TRAVEL_MS = 45;
/** The time in which a queue moves up by one place. */
const MOVE_UP_MS = 6;

/** The requests of a run at one time: on their way, in a queue, or in a server. */
export function queuePicture(
  { servers }: Outcome,
  slowdowns: readonly number[],
  nowMs: number,
): TemplateResult {
  const middle = (servers.length * LANE_HEIGHT) / 2;
  const waiting = servers.map(({ requests }) => waitingAt(requests, nowMs));
  const lanes = servers.map(({ requests }, at) => {
    const y = (at + 0.5) * LANE_HEIGHT;
    const dots = positionsOf(requests, nowMs).map((x) => {
      const turned = Math.min(1, (x - CLIENTS_X) / (LANE_X - CLIENTS_X));
      return svg`<circle cx=${x} cy=${middle + turned * (y - middle)} r="4" />`;
    });
    return svg`<g style=${serverColor(slowdowns[at]!)}>
      <path d="M${CLIENTS_X} ${middle} ${LANE_X} ${y}H${SERVER_X}" />
      <rect x=${SERVER_X - 10} y=${y - 12} width=${WIDTH - SERVER_X + 9} height="24" rx="6" />
      <text x=${SERVER_X + 11} y=${y + 4}>Server ${at + 1}</text>
      <text class="waiting" x=${SERVER_X - 14} y=${y - 8}>${waiting[at]! > 2 ? `${waiting[at]} waiting` : nothing}</text>
      ${dots}
    </g>`;
  });
  return html`<svg
    viewBox="0 -4 ${WIDTH} ${2 * middle + 4}"
    role="img"
    aria-label="Requests waiting at each server: ${waiting.join(", ")}"
  >
    ${lanes}
    <rect x="1" y=${middle - 16} width=${CLIENTS_X + 3} height="32" rx="6" />
    <text x="9" y=${middle + 4}>Clients</text>
  </svg>`;
}

export function serverColor(slowdown: number): string {
  return colorStyle(slowdown > 1 ? 1 : 0);
}

/** The x coordinates of one server's dots. The end of a long queue is left out. */
function positionsOf(requests: readonly Request[], nowMs: number): readonly number[] {
  const positions: number[] = [];
  let ahead = 0;
  for (const { startMs, endMs } of requests) {
    const traveled = Math.min(1, 1 + (nowMs - startMs) / TRAVEL_MS);
    if (traveled < 0) break;
    const placeX = SERVER_X - SPACING * (Math.min(ahead, 1) + Math.min(ahead, MAX_DRAWN_PLACES));
    const travelX = CLIENTS_X + traveled * (SERVER_X - CLIENTS_X);
    if (nowMs < endMs && (ahead <= MAX_DRAWN_PLACES || travelX < placeX)) {
      positions.push(Math.min(travelX, placeX));
    }
    ahead += Math.max(0, Math.min(1, 1 + (endMs - nowMs) / MOVE_UP_MS));
  }
  return positions;
}
