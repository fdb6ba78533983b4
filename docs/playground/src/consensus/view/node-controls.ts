import { html, type TemplateResult } from "lit-html";
import { button } from "../../controls.ts";
import type { Controller } from "../controller.ts";
import { type NodeId, NODES } from "../model/replica.ts";

/** The faults that the reader can cause on the selected node and its links. */
export function nodeControls(controller: Controller): TemplateResult {
  const { selected: node } = controller;
  const { cluster } = controller.run;
  const status = cluster.status(node);
  const peers = NODES.filter((id) => id !== node);
  const fault = (label: string, type: "crash" | "restart" | "pause" | "resume"): TemplateResult =>
    button({
      label: `${label} ${node}`,
      isDisabled: type === "pause" && status === "crashed",
      onClick: () => controller.act({ type, node }),
    });
  const link = (peer: NodeId): TemplateResult => {
    const isCut = cluster.isCut(node, peer);
    return html`<button
      type="button"
      class=${isCut ? "link cut" : "link"}
      aria-label="${isCut ? "Heal" : "Cut"} the link between ${node} and ${peer}"
      @click=${() => controller.act({ type: isCut ? "heal" : "cut", node, peer })}
    >
      ${peer}
    </button>`;
  };
  return html`<div class="faults" role="group" aria-label="Faults of node ${node}">
    <div class="row process">
      ${status === "crashed" ? fault("Restart", "restart") : fault("Crash", "crash")}
      ${status === "paused" ? fault("Resume", "resume") : fault("Pause", "pause")}
      ${button({
        label: `Isolate ${node}`,
        isDisabled: peers.every((peer) => cluster.isCut(node, peer)),
        onClick: () => controller.act({ type: "split", nodes: [node] }),
      })}
    </div>
    <div class="row links">
      <span class="quiet">Cut link to</span>
      ${peers.map(link)}
      ${button({
        label: "Heal all",
        isDisabled: !cluster.hasCutLinks,
        onClick: () => controller.act({ type: "heal-all" }),
      })}
    </div>
  </div>`;
}
