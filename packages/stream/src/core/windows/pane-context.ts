import { checkTime } from "../../base/check-values.ts";
import type { Namespace, TimeDomain } from "../state/key-timer.ts";
import { namespaceOf, type Pane } from "./panes.ts";
import type { TriggerContext } from "./triggers.ts";

/** The context of a trigger. One instance is reused for all panes, to avoid allocations. */
export class PaneContext implements TriggerContext {
  window: Readonly<Pane<unknown>> = { startMs: 0, endMs: 0, accumulator: undefined, count: 0 };
  readonly domain: TimeDomain;
  readonly setTimer: TriggerContext["setTimer"];
  readonly #watermarkMs: () => number;
  readonly #nowMs: () => number;

  constructor(
    windowDomain: TimeDomain,
    watermarkMs: () => number,
    nowMs: () => number,
    setTimer: (domain: TimeDomain, timeMs: number, namespace: Namespace) => void,
  ) {
    this.domain = windowDomain;
    this.#watermarkMs = watermarkMs;
    this.#nowMs = nowMs;
    this.setTimer = (domain, timeMs) => {
      checkTime("a timer's time", timeMs);
      setTimer(domain, timeMs, namespaceOf(this.window));
    };
  }

  of(pane: Pane<unknown>): this {
    this.window = pane;
    return this;
  }

  get count(): number {
    return this.window.count;
  }

  get watermarkMs(): number {
    return this.#watermarkMs();
  }

  get processingTimeMs(): number {
    return this.#nowMs();
  }
}
