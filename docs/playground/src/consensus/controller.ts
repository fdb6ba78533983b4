import { RUN_FRAGMENT } from "../site/run-fragment.ts";
import { type Action, InvalidRunError } from "./model/action.ts";
import { formatLink, parseLink } from "./model/link.ts";
import type { NodeId } from "./model/replica.ts";
import { type Algorithm, ALGORITHMS, MAX_ACTIONS, Run } from "./model/run.ts";
import type { Scenario } from "./model/scenarios.ts";

/** A step is shown for this long, plus the time to read its text. */
const STEP_INTERVAL_MS = 800;
const READING_MS_PER_CHARACTER = 25;
export const SPEEDS = [0.5, 1, 2, 4] as const;
const FAULTS: ReadonlySet<Action["type"]> = new Set(["crash", "pause", "cut", "split", "drop"]);
const SUGGESTED_VALUES = "abcdefghijklmnopqrstuvw";

/** The state of the page around a run, and the commands of its controls. */
export class Controller {
  run: Run;
  selected: NodeId = "A";
  speed: number = 1;
  /** The text in the field for the next write. */
  value = "a";
  /** A message about the playground itself, such as an invalid link. */
  notice = "";
  #timer: ReturnType<typeof setTimeout> | undefined;
  #writes = 0;
  /** Whether the link in the address bar is this playground's. A page can have several. */
  #ownsLink = false;
  readonly #onChange: () => void;

  constructor(run: Run, onChange: () => void) {
    this.run = run;
    this.#onChange = onChange;
  }

  get isPlaying(): boolean {
    return this.#timer !== undefined;
  }

  /** The selected node if it considers itself the leader, otherwise the newest leader. */
  get writeTarget(): NodeId {
    const { cluster } = this.run;
    return cluster.leads(this.selected) ? this.selected : (cluster.leader ?? this.selected);
  }

  /** Starts a scenario, by default the algorithm's counterpart of the current one. */
  open(algorithm: Algorithm, scenario?: Scenario): void {
    const { scenarios } = ALGORITHMS[algorithm];
    const counterpart = scenarios.find(({ id }) => id === this.run.scenario.id) ?? scenarios[0];
    this.#removeLink();
    this.#replace(new Run({ algorithm, scenario: scenario ?? counterpart }));
  }

  /** Replays the run in the page's URL, if there is one. */
  openLink(): void {
    if (!location.hash.startsWith(RUN_FRAGMENT)) return;
    this.#ownsLink = true;
    try {
      this.#replace(new Run(parseLink(location.hash)));
    } catch (error) {
      if (!(error instanceof InvalidRunError)) throw error;
      this.#notify(
        `This link cannot be replayed, because ${error.message}. Check that it was copied in full.`,
      );
    }
  }

  async copyLink(): Promise<void> {
    history.replaceState(history.state, "", formatLink(this.run));
    this.#ownsLink = true;
    try {
      await navigator.clipboard.writeText(location.href);
      this.#notify("The link to this run was copied.");
    } catch {
      this.#notify("The link to this run is in the address bar.");
    }
  }

  select(node: NodeId): void {
    this.selected = node;
    this.#onChange();
  }

  setSpeed(speed: number): void {
    this.speed = speed;
    this.#onChange();
  }

  /** In free play, a fault starts the playback, unless the reader has asked for reduced motion. */
  act(action: Action): void {
    this.#extend(() => {
      this.run.apply(action);
      if (this.run.scenario.id !== "free" || !FAULTS.has(action.type)) return;
      if (!matchMedia("(prefers-reduced-motion: reduce)").matches) this.#scheduleStep();
    });
  }

  write(): void {
    const action = { type: "write", node: this.writeTarget, value: this.value } as const;
    this.value = SUGGESTED_VALUES.charAt(++this.#writes % SUGGESTED_VALUES.length);
    this.act(action);
  }

  step(): void {
    this.#stopTimer();
    this.#extend(() => this.run.advance());
  }

  back(): void {
    this.#replace(this.run.undone());
  }

  /** Steps until `stop` is called or the scenario ends. */
  play(): void {
    this.#extend(() => {
      const { run } = this;
      run.advance();
      const isAtEnd = run.isAtChapterStart && run.guide?.chapter === run.guide?.chapters;
      if (isAtEnd) this.#stopTimer();
      else this.#scheduleStep();
    });
  }

  stop(): void {
    this.#stopTimer();
    this.#onChange();
  }

  /** Continues the playback after the time to read the current text. */
  #scheduleStep(): void {
    const { run } = this;
    const text = [run.isAtChapterStart ? run.guide?.text : "", ...run.cluster.sentences].join("");
    const intervalMs = STEP_INTERVAL_MS + READING_MS_PER_CHARACTER * text.length;
    this.#stopTimer();
    this.#timer = setTimeout(() => this.play(), intervalMs / this.speed);
  }

  #extend(change: () => void): void {
    if (this.run.isFull) {
      this.#stopTimer();
      return this.#notify(`A run has at most ${MAX_ACTIONS} actions. Press Reset to start again.`);
    }
    change();
    this.#notify("");
  }

  #replace(run: Run): void {
    this.#stopTimer();
    this.run = run;
    this.#notify("");
  }

  /** Removes the run from the address bar, so that a reload does not bring it back. */
  #removeLink(): void {
    if (!this.#ownsLink || !location.hash.startsWith(RUN_FRAGMENT)) return;
    history.replaceState(history.state, "", location.pathname + location.search);
  }

  #notify(notice: string): void {
    this.notice = notice;
    this.#onChange();
  }

  #stopTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
