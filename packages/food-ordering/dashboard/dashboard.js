import { html, showCluster, whole } from "@quorate/cluster/page";
import { ordersPanel } from "./orders.js";

/** @typedef {import("../src/live/report.ts").LiveStatus} Live */
/** @typedef {import("@quorate/cluster/administration").PageState & { live?: Live }} State */

showCluster({
  name: "Orders, on Quorate",
  links: html`<a href="/live">Orders alone</a>`,
  facts: (/** @type {State} */ { live }) => ({ "orders placed": live ? whole(live.orders) : "–" }),
  panels: (/** @type {State} */ { live, time }) => ordersPanel(live, time),
  settings: { "features.acceptOrders": "Take new orders" },
});
