/**
 * Browser-side building blocks for a cluster's dashboard. `dashboardFiles` serves them together
 * with uPlot and lit-html, which never interprets data as markup.
 */
export { html, nothing, render, svg } from "lit-html";
export { Changes } from "./changes.js";
export { TimeChart } from "./charts.js";
export { follow } from "./follow.js";
export { clock, counted, milliseconds, whole } from "./format.js";
export {
  button,
  eventList,
  frame,
  healthPanel,
  panel,
  processName,
  replica,
  table,
  toggle,
} from "./parts.js";
export { showCluster } from "./show-cluster.js";
