import { html, render, type TemplateResult } from "lit-html";
import { adoptStyles, formatPercent, slider } from "../controls.ts";
import styles from "./hashing.css";
import {
  type Change,
  describeSpread,
  hasMoved,
  KEY_COUNT,
  NODE_NAMES,
  type PlacedKey,
  placeKeys,
} from "./placement.ts";
import { nodeColor, ringPicture } from "./ring-picture.ts";

const VIRTUAL_NODES = [1, 2, 4, 8, 16, 40, 160];

export function mount(root: ShadowRoot): void {
  adoptStyles(root, styles);
  const draw = (change: Change): void => void render(page(change, draw), root);
  draw({ before: NODE_NAMES.slice(0, 4), after: NODE_NAMES.slice(0, 5), virtualNodes: 8 });
}

function page(change: Change, draw: (change: Change) => void): TemplateResult {
  const placements = placeKeys(change);
  const { ring, modulo } = placements;
  return html`<section class="frame" aria-label="Consistent hashing playground">
    <div class="settings">
      <div class="nodes" role="group" aria-label="Nodes">
        ${NODE_NAMES.map((node) => nodeButton(node, change, draw))}
      </div>
      ${slider({
        name: "Virtual nodes per node",
        values: VIRTUAL_NODES,
        value: change.virtualNodes,
        labelOf: String,
        onChange: (virtualNodes) => draw({ ...change, virtualNodes }),
      })}
    </div>
    <div class="picture">
      ${ringPicture(placements)}
      <p class="quiet">
        Each dot and each square is a key, in the color of its node. The bold ones moved. The outer
        marks show the ranges that changed owner.
      </p>
    </div>
    <div class="methods">
      ${method("Hash ring", ring, change.after)} ${method("Modulo hashing", modulo, change.after)}
    </div>
    <p class="summary card" aria-live="polite">${summary(change, ring, modulo)}</p>
  </section>`;
}

function nodeButton(node: string, change: Change, draw: (change: Change) => void): TemplateResult {
  const { after: nodes } = change;
  const isMember = nodes.includes(node);
  const isLast = isMember && nodes.length === 1;
  const after = isMember ? nodes.filter((each) => each !== node) : [...nodes, node];
  return html`<button
    type="button"
    class=${isMember ? "member" : ""}
    style=${nodeColor(node)}
    aria-label="${isMember ? "Remove" : "Add"} node ${node}"
    aria-disabled=${isLast}
    @click=${() => isLast || draw({ ...change, before: nodes, after })}
  >
    <b>${node}</b><small>${isMember ? "remove" : "add"}</small>
  </button>`;
}

/** One square for each key, and the number of keys of each node. */
function method(
  name: string,
  keys: readonly PlacedKey[],
  nodes: readonly string[],
): TemplateResult {
  const moved = keys.filter(hasMoved).length;
  const square = (key: PlacedKey): TemplateResult =>
    html`<i
      class=${hasMoved(key) ? "key moved" : "key"}
      style=${nodeColor(key.to)}
      title="${key.key}: ${hasMoved(key) ? `from ${key.from} to` : "stays on"} ${key.to}"
    ></i>`;
  const count = (node: string): TemplateResult =>
    html`<li style=${nodeColor(node)}>${node} ${keys.filter(({ to }) => to === node).length}</li>`;
  return html`<div class="method card" role="group" aria-label=${name}>
    <h3>${name} <span>${moved} moved (${formatPercent(moved / KEY_COUNT)})</span></h3>
    <div class="keys" aria-hidden="true">${keys.map(square)}</div>
    <ul class="row quiet" aria-label="Keys per node">
      ${nodes.toSorted().map(count)}
    </ul>
  </div>`;
}

function summary(
  { before, after }: Change,
  ring: readonly PlacedKey[],
  modulo: readonly PlacedKey[],
): string {
  const isAddition = after.length > before.length;
  const node = NODE_NAMES.find((each) => before.includes(each) !== after.includes(each));
  const needless = modulo.filter((key) => hasMoved(key) && key.from !== node && key.to !== node);
  const counts = after.map((each) => ring.filter(({ to }) => to === each).length);
  return (
    `${isAddition ? "Adding" : "Removing"} ${node} moved ${ring.filter(hasMoved).length} of ` +
    `${KEY_COUNT} keys on the ring: only those that ${node} ${isAddition ? "took over" : "had"}. ` +
    `Modulo hashing went from hash % ${before.length} to hash % ${after.length} and moved ` +
    `${modulo.filter(hasMoved).length}, including ${needless.length} between nodes that did not change. ` +
    describeSpread(counts)
  );
}
