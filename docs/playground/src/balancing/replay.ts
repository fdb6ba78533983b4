import { html, type TemplateResult } from "lit-html";
import { button, slider } from "../controls.ts";
import { DURATION_MS } from "./experiment.ts";

export const SLOW_MOTION = 15;
const SLIDER_STEP_MS = 100;
const TIMES = Array.from(
  { length: DURATION_MS / SLIDER_STEP_MS + 1 },
  (_, at) => at * SLIDER_STEP_MS,
);
/** With reduced motion, the replay opens paused at this time, when queues have formed. */
const STILL_MS = 1_500;
/** A longer gap between frames means that the replay was paused or hidden. */
const MAX_FRAME_MS = 100;

/** The virtual time that the queues show. It advances only while they are on the screen. */
export class Replay {
  nowMs: number;
  #isPlaying: boolean;
  #isShown = false;
  #frame = 0;
  #lastFrameMs = 0;
  readonly #draw: () => void;

  constructor(host: Element, signal: AbortSignal, draw: () => void) {
    const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
    this.#draw = draw;
    this.#isPlaying = !reducedMotion.matches;
    this.nowMs = this.#isPlaying ? 0 : STILL_MS;
    reducedMotion.addEventListener("change", () => this.#show(this.nowMs, false), { signal });
    const observer = new IntersectionObserver((entries) => {
      this.#isShown = entries.at(-1)!.isIntersecting;
      this.#show(this.nowMs, this.#isPlaying);
    });
    observer.observe(host);
    signal.addEventListener("abort", () => {
      observer.disconnect();
      cancelAnimationFrame(this.#frame);
    });
  }

  controls(): TemplateResult {
    return html`${button({
      label: this.#isPlaying ? "Pause" : "Play",
      isPrimary: true,
      onClick: () => this.#show(this.nowMs, !this.#isPlaying),
    })}
    ${slider({
      name: "Time",
      values: TIMES,
      value: TIMES[Math.floor(this.nowMs / SLIDER_STEP_MS)]!,
      labelOf: (ms) => `${(ms / 1_000).toFixed(1)} s`,
      onChange: (ms) => this.#show(ms, false),
    })}`;
  }

  #show(nowMs: number, isPlaying: boolean): void {
    this.nowMs = nowMs;
    this.#isPlaying = isPlaying;
    this.#draw();
    cancelAnimationFrame(this.#frame);
    if (!isPlaying || !this.#isShown) return;
    this.#frame = requestAnimationFrame((frameMs) => {
      const elapsedMs = Math.min(frameMs - this.#lastFrameMs, MAX_FRAME_MS);
      this.#lastFrameMs = frameMs;
      this.#show((nowMs + elapsedMs / SLOW_MOTION) % DURATION_MS, true);
    });
  }
}
