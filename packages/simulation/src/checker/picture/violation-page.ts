import { is } from "@quorate/runtime/options/internal";
import type { Invocation, Operation } from "../../history/operation.ts";
import type { Model } from "../../models/model.ts";
import { checkModel } from "../../models/model-contract.ts";
import type { Violation } from "../check-linearizability.ts";
import { validate } from "../checker-error.ts";
import { describeOperation } from "./describe-operation.ts";
import { drawing } from "./drawing.ts";
import { escapeHtml } from "./escape-html.ts";
import { STYLE } from "./style.ts";

/** Maximum number of operations to draw. The page reports how many earlier ones it omits. */
const MAX_DRAWN = 500;

/**
 * Renders a violation as a self-contained HTML page with no scripts. The page has a lane per client
 * and a bar per operation. It numbers the longest valid order, and shows the operation that cannot
 * be placed in red. Only the last 500 operations are drawn.
 *
 * @throws {CheckerError} `invalid-option` if `violation` is another kind of result.
 */
export function violationPage<State, Input extends Invocation, Output>(
  violation: Violation<Input, Output>,
  model: Model<State, Input, Output>,
): string {
  validate.argument("violation", violation, is.object("a result of checkLinearizability"));
  validate.argument("violation.kind", violation.kind, is.oneOf("violation"));
  checkModel(model);
  const { partition, subHistory, longestOrder, unplaced, operations } = violation;
  const drawn = withUnplaced(subHistory.slice(-MAX_DRAWN), unplaced);
  const places = new Map<Operation, number>(longestOrder.map((each, at) => [each, at + 1]));
  const object = partition === "" ? model.name : `${model.name} ${partition}`;
  const title = escapeHtml(`Not linearizable: ${object}`);
  const left = operations - subHistory.length;
  const undrawn = subHistory.length - drawn.length;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>${STYLE}</style>
</head>
<body>
<h1>${title}</h1>
<p>No order explains these results. When <strong>${escapeHtml(unplaced.client)}</strong>’s
<code>${escapeHtml(describeOperation(unplaced))}</code> (✗) returns, every operation that has returned
must have taken effect between its call and its return. The longest valid order, numbered below,
cannot include this one.</p>
<p class="faint">${count(subHistory.length)} of the ${operations} on this ${escapeHtml(model.name)};
the other ${left} are not needed to show the violation. ${undrawn > 0 ? `The first ${undrawn} are not drawn.` : ""}
Dashed operations were still in flight at the contradiction, or have an unknown outcome. Widths show
the order of events, not durations.</p>
<div class="drawing">
${drawing(drawn, { places, unplaced })}
</div>
${orderTable(violation, model)}
</body>
</html>
`;
}

function withUnplaced<O>(drawn: readonly O[], unplaced: O): readonly O[] {
  return drawn.includes(unplaced) ? drawn : [unplaced, ...drawn.slice(1)];
}

function count(operations: number): string {
  return operations === 1 ? "One operation" : `${operations} operations`;
}

/** A table of the longest order with the state after each step, then the unplaced operation. */
function orderTable<State, Input extends Invocation, Output>(
  { longestOrder, unplaced }: Violation<Input, Output>,
  model: Model<State, Input, Output>,
): string {
  let state = model.initial;
  const rows = [row("", "", "initial state", JSON.stringify(model.stateKey(state)))];
  for (const [at, operation] of longestOrder.entries()) {
    state = model.step(state, operation.input, operation.output) ?? state;
    const after = JSON.stringify(model.stateKey(state));
    rows.push(row(String(at + 1), operation.client, describeOperation(operation), after));
  }
  const wrong = row("✗", unplaced.client, describeOperation(unplaced), "impossible");
  const skipped = Math.max(0, rows.length - MAX_DRAWN);
  const note = skipped > 0 ? `<p class="faint">The first ${skipped} steps are omitted.</p>` : "";
  return `${note}<table>
<tr><th>step</th><th>client</th><th>operation</th><th>resulting state</th></tr>
${rows.slice(skipped).join("\n")}
${wrong.replace("<tr>", '<tr class="wrong">')}
</table>`;
}

function row(...cells: readonly string[]): string {
  return `<tr>${cells.map((cell) => `<td>${escapeHtml(cell)}</td>`).join("")}</tr>`;
}
