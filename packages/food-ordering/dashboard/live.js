import { clock, follow, frame, healthPanel, html, nothing, render } from "@quorate/cluster/page";
import { describeCounting, minutesPanel, ordersPanel, totals } from "./orders.js";

/** @typedef {import("../src/live/report.ts").LiveStatus} Live */

/** The latest counts and their time. @type {{ live: Live, time: string } | undefined} */
let last;

follow(
  () => "/live?minutes=15",
  (/** @type {Live} */ live, time) => {
    last = { live, time };
    show();
  },
  show,
);

/** @param {string} [trouble] */
function show(trouble) {
  const links = html`<a href="/">Cluster dashboard</a>`;
  const head = { name: "Live orders", time: last?.time, trouble, links };
  const counts = last
    ? html`${minutesPanel(last.live, last.time)} ${ordersPanel(last.live, last.time)}`
    : nothing;
  render(frame(head, html`${healthPanel(health(trouble))} ${counts}`), document.body);
}

/**
 * @param {string} [trouble]
 * @returns {Parameters<typeof healthPanel>[0]}
 */
function health(trouble) {
  if (trouble) {
    const since = last ? ` Showing the counts from ${clock(last.time)} UTC.` : "";
    return { level: "bad", headline: "The counts cannot be read", explanation: trouble + since };
  }
  if (!last) return { level: "good", headline: "Loading…", explanation: "" };
  const { live, time } = last;
  return { ...describeCounting(live, time), facts: totals(live) };
}
