import { html, type TemplateResult } from "lit-html";
import { colorStyle } from "../../controls.ts";
import type { Cluster } from "../model/cluster.ts";
import { NODES, type NodeState } from "../model/replica.ts";

const MIN_COLUMNS = 6;

/** The logs of all nodes, one row each. The color of an entry shows its term. */
export function logs(cluster: Cluster): TemplateResult {
  const { words } = cluster.protocol;
  const states = NODES.map((id) => cluster.state(id));
  const length = Math.max(MIN_COLUMNS, ...states.map(({ log }) => log.length));
  const columns = Array.from({ length }, (_, at) => at);
  const cell = ({ log, committed }: NodeState, at: number): TemplateResult => {
    const entry = log[at];
    if (!entry) return html`<td><div class="cell empty"></div></td>`;
    const { value = "no-op", term, termLabel } = entry;
    const isCommitted = at < committed;
    const state = isCommitted ? words.committed : `not ${words.committed}`;
    return html`<td aria-label="${value}, ${words.term} ${termLabel}, ${state}">
      <div class=${isCommitted ? "cell committed" : "cell"} style=${colorStyle(term - 1)}>
        <b class=${entry.value === undefined ? "no-op" : ""}>${value}</b><small>${termLabel}</small>
      </div>
    </td>`;
  };
  return html`<div class="logs">
    <div class="scroller" role="group" aria-label="Logs" tabindex="0">
      <table style="--columns: ${length}">
        <tr>
          <th scope="col"><span class="unseen">Node</span></th>
          ${columns.map((at) => html`<th scope="col">${at + 1}</th>`)}
        </tr>
        ${states.map(
          (state) =>
            html`<tr class=${cluster.status(state.id)} aria-label="Log of ${state.id}">
              <th scope="row">${state.id}</th>
              ${columns.map((at) => cell(state, at))}
            </tr>`,
        )}
      </table>
    </div>
    <p class="legend quiet" style=${colorStyle(0)}>
      <span><i class="cell committed"></i>known to be ${words.committed}</span>
      <span><i class="cell"></i>only stored</span>
      <span>color and small print: ${words.term}</span>
      <span><i class="ring"></i>election timer</span>
    </p>
  </div>`;
}
