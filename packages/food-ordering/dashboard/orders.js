import {
  clock,
  html,
  milliseconds,
  nothing,
  panel,
  svg,
  table,
  whole,
} from "@quorate/cluster/page";

/** @typedef {import("../src/live/report.ts").LiveStatus} Live */
/** @typedef {{ start: number, orders: number, revenueCents: number }} Minute */

const MINUTE_MS = 60_000;
const MINUTES = 15;
/** The counts come from the last checkpoint, and there is normally one per second. */
const STALE_AFTER_MS = 10_000;

/** @param {number} cents */
function money(cents) {
  return (cents / 100).toLocaleString("en", { minimumFractionDigits: 2, maximumFractionDigits: 2 });
}

/**
 * Renders the totals, the districts and the top dishes.
 *
 * @param {Live | undefined} live
 * @param {string} time The gateway's current time.
 */
export function ordersPanel(live, time) {
  if (!live) {
    const text = html`<p class="empty">The counts cannot be read at the moment.</p>`;
    return panel("Orders", text, { className: "wide" });
  }
  const { level, headline, explanation } = describeCounting(live, time);
  const trouble =
    level === "good" ? nothing : html`<p class=${level}>${headline}. ${explanation}</p>`;
  const rows = districtTable(live, time);
  const { orders, revenue } = totals(live);
  return html`${panel("Orders", html`${trouble} ${rows}`, { className: "wide", note: `${orders} orders, ${revenue} in total` })}
  ${panel("Dishes of the last five minutes", dishTable(live), { className: "narrow" })}`;
}

/**
 * Renders a chart of all orders per minute.
 *
 * @param {Live} live
 * @param {string} time
 */
export function minutesPanel({ minutes }, time) {
  const all = byMinute(minutes, startsUpTo(time, minutes));
  const most = Math.max(...all.map(({ orders }) => orders));
  const first = all[0];
  const last = all[all.length - 1];
  return panel(
    "Orders per minute",
    html`${columns(all, "columns high")}
      <p class="ends">
        <span>${clock(first.start).slice(0, 5)}</span>
        <span>peak: ${whole(most)} per minute</span>
        <span>${clock(last.start).slice(0, 5)}, in progress</span>
      </p>`,
    { note: "UTC" },
  );
}

/**
 * Describes whether the counts are up to date.
 *
 * @param {Pick<Live, "process" | "checkpoint">} live
 * @param {string} time
 * @returns {{ level: "good" | "warning" | "bad", headline: string, explanation: string }}
 */
export function describeCounting({ process, checkpoint: newest }, time) {
  const { state, reason = "startup has not finished", checkpoint, restarts } = process;
  const stay = "The counts will not change until it resumes.";
  const isStarting = state === "down" && restarts === 0 && process.reason === undefined;
  if (state !== "up" && !isStarting) {
    const headline =
      state === "down" ? "The counting process is down" : "The counting process is not responding";
    return { level: "bad", headline, explanation: `Reason: ${reason}. ${stay}` };
  }
  if (!checkpoint && newest > 0 && !isStarting) {
    const explanation = "Each order is counted once. The time of the last checkpoint is unknown.";
    return { level: "good", headline: "Orders are being counted", explanation };
  }
  if (!checkpoint) {
    const explanation = "The counting process has not written a checkpoint yet.";
    return { level: "warning", headline: "Counting is starting", explanation };
  }
  const ageMs = Math.max(0, Date.parse(time) - Date.parse(checkpoint.at));
  if (ageMs > STALE_AFTER_MS) {
    const explanation = `The last checkpoint was at ${clock(checkpoint.at)} UTC.`;
    return { level: "warning", headline: "The counts are stale", explanation };
  }
  const again =
    restarts === 0
      ? ""
      : ` The counting process has restarted ${restarts === 1 ? "once" : `${restarts} times`}.`;
  const explanation = `Each order is counted once, even if the counting process crashes.${again}`;
  return { level: "good", headline: "The counts are up to date", explanation };
}

/** @param {Live} live */
export function totals({ orders, revenueCents, late }) {
  return {
    orders: whole(orders),
    revenue: money(revenueCents),
    "too late for their minute": whole(late),
  };
}

/**
 * Returns the start times of the minutes to show. The last is the current minute, or a later one
 * that has orders.
 *
 * @param {string} time
 * @param {Live["minutes"]} minutes
 */
function startsUpTo(time, minutes) {
  const starts = minutes.map(({ start }) => Date.parse(start));
  const last = Math.max(Math.floor(Date.parse(time) / MINUTE_MS) * MINUTE_MS, ...starts);
  return Array.from({ length: MINUTES }, (_, at) => last - (MINUTES - 1 - at) * MINUTE_MS);
}

/**
 * @param {Live["minutes"]} minutes
 * @param {readonly number[]} starts
 * @returns {Minute[]}
 */
function byMinute(minutes, starts) {
  const sums = new Map(starts.map((start) => [start, { start, orders: 0, revenueCents: 0 }]));
  for (const { start, orders, revenueCents } of minutes) {
    const sum = sums.get(Date.parse(start));
    if (!sum) continue;
    sum.orders += orders;
    sum.revenueCents += revenueCents;
  }
  return [...sums.values()];
}

/**
 * @param {Live} live
 * @param {string} time
 */
function districtTable({ districts, minutes, courierDelays }, time) {
  const starts = startsUpTo(time, minutes);
  const rows = districts.map(({ district, orders, revenueCents }) => {
    const own = byMinute(
      minutes.filter((each) => each.district === district),
      starts,
    );
    const delays = courierDelays.filter(
      (each) => each.district === district && Date.parse(each.start) >= starts[0],
    );
    const [before, now] = own.slice(-2).map(formatSales);
    const counts = [whole(orders), money(revenueCents), before, now];
    return [district, ...counts, columns(own), ...formatDelays(delays)];
  });
  const numbers = ["Orders", "Revenue", "Previous minute", "This minute"];
  const all = [...numbers, "15 minutes", "Courier delay", "Longest"];
  return table(
    ["District", ...all.map((name) => ({ name, isNumber: true }))],
    rows,
    "No orders yet.",
  );
}

/** @param {Minute} minute */
function formatSales({ orders, revenueCents }) {
  return `${whole(orders)} · ${money(revenueCents)}`;
}

/**
 * Formats the mean and the maximum delay from order to dispatch.
 *
 * @param {Live["courierDelays"]} delays
 */
function formatDelays(delays) {
  const couriers = delays.reduce((sum, delay) => sum + delay.couriers, 0);
  if (couriers === 0) return ["", ""];
  const totalMs = delays.reduce((sum, delay) => sum + delay.meanMs * delay.couriers, 0);
  const longestMs = Math.max(...delays.map(({ maxMs }) => maxMs));
  return [totalMs / couriers, longestMs].map(milliseconds);
}

/**
 * Renders a bar chart. The last bar is the current, incomplete minute.
 *
 * @param {readonly Minute[]} minutes
 * @param {string} [className]
 */
function columns(minutes, className = "columns") {
  const most = Math.max(1, ...minutes.map(({ orders }) => orders));
  const rects = minutes.map((minute, at) => {
    const height = (100 * minute.orders) / most;
    const title = `${clock(minute.start).slice(0, 5)} UTC: ${formatSales(minute)}`;
    return svg`<rect x=${10 * at + 1} width="8" y=${100 - height} height=${height}><title>${title}</title></rect>`;
  });
  return html`<svg
    class=${className}
    viewBox="0 0 150 100"
    preserveAspectRatio="none"
    aria-hidden="true"
  >
    ${rects}
  </svg>`;
}

/** @param {Live} live */
function dishTable({ topDishes }) {
  return table(
    ["Dish", { name: "Ordered", isNumber: true }],
    topDishes.map(({ dish, quantity }) => [dish, whole(quantity)]),
    "No orders in the last five minutes.",
  );
}
