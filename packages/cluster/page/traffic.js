import { TimeChart } from "./charts.js";
import { milliseconds, whole } from "./format.js";
import { withGaps } from "./gaps.js";

/** @typedef {import("../src/gateway/administration/traffic.ts").TrafficPoint} Point */
/** @typedef {import("../src/gateway/administration/page-state.ts").PageState["events"]} Events */

/** Five minutes, which is what the gateway retains. */
const MAX_SECONDS = 300;

/** Charts of the request rate, the latency and the phases of the latency. */
export class TrafficCharts {
  /** The oldest first. @type {readonly Point[]} */
  #points = [];
  #rate = new TimeChart("Requests per second", [
    { label: "responses", color: "--accent", write: whole, isFilled: true },
    { label: "errors", color: "--bad", write: whole },
  ]);
  #latency = new TimeChart(
    "Latency",
    [
      { label: "p50", color: "--accent", write: milliseconds },
      { label: "p99", color: "--third", write: milliseconds },
    ],
    "log",
    durationTick,
  );
  #parts = new TimeChart(
    "Where the time goes",
    [
      { label: "queue", color: "--third", write: milliseconds },
      { label: "processing", color: "--accent", write: milliseconds },
      { label: "transmission", color: "--second", write: milliseconds },
    ],
    "log",
    durationTick,
  );

  /** @param {boolean} hasServices Without services, there are no phases to show. */
  elements(hasServices) {
    const shown = [this.#rate, this.#latency, ...(hasServices ? [this.#parts] : [])];
    for (const { element } of shown) element.classList.toggle("half", !hasServices);
    return shown.map(({ element }) => element);
  }

  /** Unix time of the newest point in seconds, or 0 if there is none. */
  get lastSecond() {
    return this.#points.at(-1)?.at ?? 0;
  }

  /**
   * @param {readonly Point[]} points
   * @param {Events} events Warnings and errors are marked in the charts.
   */
  add(points, events) {
    this.#points = [...this.#points, ...points].slice(-MAX_SECONDS);
    const shown = withGaps(this.#points);
    const times = shown.map(({ at }) => at);
    const marks = events
      .filter(({ level }) => level !== "info")
      .map(({ time }) => ({ time: Date.parse(time) / 1_000, color: "--warning" }));
    /** @param {(point: Partial<Point>) => number | undefined} value */
    const line = (value) => shown.map((point) => value(point) ?? null);
    this.#rate.show(times, [line((point) => point.answered), line((point) => point.failed)], marks);
    this.#latency.show(
      times,
      [line((point) => point.latency?.p50Ms), line((point) => point.latency?.p99Ms)],
      marks,
    );
    const fields = /** @type {const} */ (["queueMs", "processingMs", "transmissionMs"]);
    this.#parts.show(
      times,
      fields.map((field) => line((point) => point.parts?.[field])),
      marks,
    );
  }
}

/** Formats a power of ten: 0.1 ms, 10 ms, 1 s. @param {number} ms */
function durationTick(ms) {
  return ms >= 1_000 ? `${ms / 1_000} s` : `${Number(ms.toPrecision(3))} ms`;
}
