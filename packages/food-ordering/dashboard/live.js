import { clock, follow, frame, healthPanel, html, nothing, render } from "@quorate/cluster/page";
import { countingInWords, minutesPanel, ordersPanel, totals } from "./orders.js";

/** @typedef {import("../src/live/report.ts").LiveStatus} Live */

/** What was counted last, and when. @type {{ live: Live, time: string } | undefined} */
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
  const links = html`<a href="/">The whole cluster</a>`;
  const head = { name: "Orders, while they come", time: last?.time, trouble, links };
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
    const since = last ? ` What is shown is of ${clock(last.time)} UTC.` : "";
    return { level: "bad", headline: "The counts cannot be read", explanation: trouble + since };
  }
  if (!last) return { level: "good", headline: "Asking the gateway…", explanation: "" };
  const { live, time } = last;
  return { ...countingInWords(live, time), facts: totals(live) };
}
