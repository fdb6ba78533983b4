import { html, panel, showCluster, whole } from "@quorate/cluster/page";
import { ordersPanel } from "./orders.js";

/** @typedef {import("../src/live/report.ts").LiveStatus} Live */
/** @typedef {{ hits: number, misses: number }} CacheStatistics */
/** @typedef {{ live?: Live, isLiveOff?: boolean, merchantCache?: CacheStatistics }} OrderState */
/** @typedef {import("@quorate/cluster/administration").PageState & OrderState} State */

const LIVE_OFF = html`<p class="empty">
  Live counts are off: the cluster runs without a streamer, as with --no-live.
</p>`;

showCluster({
  name: "Orders, on Quorate",
  links: html`<a href="/live">Live counts</a>`,
  facts: (/** @type {State} */ { live, merchantCache }) => ({
    "orders placed": live ? whole(live.orders) : "–",
    "menu cache hits": hitRate(merchantCache),
  }),
  panels: (/** @type {State} */ { live, isLiveOff, time }) =>
    isLiveOff ? panel("Orders", LIVE_OFF, { className: "wide" }) : ordersPanel(live, time),
  settings: { "features.acceptOrders": "Take new orders" },
});

/** @param {CacheStatistics} [statistics] */
function hitRate({ hits, misses } = { hits: 0, misses: 0 }) {
  const reads = hits + misses;
  return reads === 0 ? "–" : `${((100 * hits) / reads).toFixed(1)}%`;
}
