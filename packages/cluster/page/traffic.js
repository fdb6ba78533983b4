import { TimeChart } from "./charts.js";
import { milliseconds, whole } from "./format.js";

/** @typedef {import("../src/gateway/administration/traffic.ts").TrafficPoint} Point */
/** @typedef {import("../src/gateway/administration/page-state.ts").PageState["events"]} Events */

/** Five minutes, as the gateway keeps them. */
const MAX_SECONDS = 300;

/** How many requests there were, how long they took, and where that time went. */
export class TrafficCharts {
  /** The oldest first. @type {readonly Point[]} */
  #points = [];
  #rate = new TimeChart("Requests a second", [
    { label: "answered", color: "--accent", write: whole, isFilled: true },
    { label: "in error", color: "--bad", write: whole },
  ]);
  #latency = new TimeChart(
    "Latency",
    [
      { label: "p50", color: "--accent", write: milliseconds },
      { label: "p99", color: "--third", write: milliseconds },
    ],
    "log",
  );
  #parts = new TimeChart(
    "Where the time goes",
    [
      { label: "queue", color: "--third", write: milliseconds },
      { label: "processing", color: "--accent", write: milliseconds },
      { label: "transmission", color: "--second", write: milliseconds },
    ],
    "log",
  );

  /** @param {boolean} hasServices without them, all the time is the gateway's own */
  elements(hasServices) {
    const shown = [this.#rate, this.#latency, ...(hasServices ? [this.#parts] : [])];
    for (const { element } of shown) element.classList.toggle("half", !hasServices);
    return shown.map(({ element }) => element);
  }

  /** In seconds since 1970; 0 before there is one. */
  get lastSecond() {
    return this.#points.at(-1)?.at ?? 0;
  }

  /**
   * @param {readonly Point[]} points
   * @param {Events} events of which those that are no good news are marked
   */
  add(points, events) {
    this.#points = [...this.#points, ...points].slice(-MAX_SECONDS);
    const times = this.#points.map(({ at }) => at);
    const marks = events
      .filter(({ level }) => level !== "info")
      .map(({ time }) => ({ time: Date.parse(time) / 1_000, color: "--warning" }));
    /** @param {(point: Point) => number | undefined} value */
    const line = (value) => this.#points.map((point) => value(point) ?? null);
    const counts = [
      this.#points.map(({ answered }) => answered),
      this.#points.map(({ failed }) => failed),
    ];
    this.#rate.show(times, counts, marks);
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
