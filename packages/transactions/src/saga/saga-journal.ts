import type { Clock, Timer } from "@quorate/runtime";
import type { Decisions } from "../decisions.ts";

/** How a step ended. */
export type StepEnd = { readonly result: unknown } | { readonly failure: string };

/** How a saga ended. */
export type SagaEnd =
  | { readonly kind: "finished"; readonly results: unknown }
  | { readonly kind: "undone"; readonly step: string; readonly reason: string };

/** What is there when a saga is begun. */
export interface Begun {
  /** Of the first call. */
  readonly input: unknown;
  /** If it is over. */
  readonly end?: SagaEnd;
  /** If this call was the first: no step has ended yet. */
  readonly claim?: SagaClaim;
}

/** `OPEN_SAGAS` + the saga's name and its id: what has begun, and is not over. */
export const OPEN_SAGAS = "saga/open/";
/** How often a process says that it is at a saga, in the time after which it is taken for dead. */
const CLAIMS = 3;

/** What is kept of the sagas of one kind, as records of which the first writer wins. */
export class SagaJournal {
  readonly #name: string;
  readonly #decisions: Decisions;
  readonly #clock: Clock;
  readonly #overdueMs: number;

  constructor(
    name: string,
    world: { readonly decisions: Decisions; readonly clock: Clock; readonly overdueMs: number },
  ) {
    this.#name = name;
    this.#decisions = world.decisions;
    this.#clock = world.clock;
    this.#overdueMs = world.overdueMs;
  }

  /**
   * Begins a saga, unless it has begun. Who is first has it claimed, too.
   *
   * @param owner of one call, however often it asks
   */
  async begin(id: string, input: unknown, owner: string): Promise<Begun> {
    const own = JSON.stringify({ input, owner });
    const kept = await this.#decisions.decide([this.#key("open", id)], own);
    const begun = JSON.parse(kept) as { readonly input: unknown; readonly owner?: string };
    if (begun.owner !== owner) return { input: begun.input };
    // Looked for only when nobody else can end it any more.
    const end = await this.end(id);
    if (!end) return { input, claim: this.#claim(id, 1) };
    await this.#close(id);
    return { input, end };
  }

  /** The right to run a saga, as long as it is renewed; undefined while another process has it. */
  async claim(id: string): Promise<SagaClaim | "over" | undefined> {
    if (await this.end(id)) {
      await this.#close(id); // written by who came when it had just ended
      return "over";
    }
    const open = this.#key("open", id);
    const prefix = `${this.#key("claims", id)}/`;
    const claims = await this.#decisions.list(prefix);
    const newest = Math.max(0, ...claims.map(({ key }) => Number(key.slice(prefix.length))));
    // The first claim is that of who has begun it.
    const held =
      newest > 0
        ? claims.find(({ key }) => key === `${prefix}${newest}`)
        : (await this.#decisions.list(open)).find(({ key }) => key === open);
    if (held && held.ageMs < this.#overdueMs) return undefined;
    const claim = this.#claim(id, newest + 1);
    if (await claim.renew()) return claim;
    claim.stop();
    return undefined;
  }

  end(id: string): Promise<SagaEnd | undefined> {
    return this.#find(this.#key("over", id));
  }

  /** Of the last step, that of the saga. */
  find(id: string, step: string): Promise<StepEnd | SagaEnd | undefined> {
    return this.#find(this.#key("steps", id, step));
  }

  /** Resolves to what counts. */
  async keep(id: string, step: string, end: StepEnd): Promise<StepEnd> {
    const key = this.#key("steps", id, step);
    return JSON.parse(await this.#decisions.decide([key], JSON.stringify(end))) as StepEnd;
  }

  async isUndone(id: string, step: string): Promise<boolean> {
    return (await this.#decisions.find([this.#key("undone", id, step)])) !== undefined;
  }

  async undone(id: string, step: string): Promise<void> {
    await this.#decisions.decide([this.#key("undone", id, step)], "undone");
  }

  /** The same for the last step, with which the saga is over. */
  async finish(id: string, step: string, results: unknown): Promise<StepEnd | SagaEnd> {
    const keys = [this.#key("steps", id, step), this.#key("over", id)];
    const end: SagaEnd = { kind: "finished", results };
    const kept = JSON.parse(await this.#decisions.decide(keys, JSON.stringify(end))) as SagaEnd;
    if ("kind" in kept) void this.#close(id).catch(() => {}); // left open, it is closed later
    return kept;
  }

  /** Resolves to what counts. */
  async conclude(id: string, end: SagaEnd): Promise<SagaEnd> {
    const key = this.#key("over", id);
    const kept = JSON.parse(await this.#decisions.decide([key], JSON.stringify(end))) as SagaEnd;
    await this.#close(id);
    return kept;
  }

  async abandoned(): Promise<readonly string[]> {
    const prefix = this.#key("open", "");
    const open = await this.#decisions.list(prefix);
    const overdue: string[] = [];
    for (const { key, ageMs } of open) {
      if (ageMs < this.#overdueMs) continue;
      const id = key.slice(prefix.length);
      const claims = await this.#decisions.list(`${this.#key("claims", id)}/`);
      if (claims.some((claim) => claim.ageMs < this.#overdueMs)) continue;
      if (await this.end(id)) await this.#close(id);
      else overdue.push(id);
    }
    return overdue;
  }

  #claim(id: string, number: number): SagaClaim {
    const claim = new SagaClaim(this.#key("claims", id), number, this.#decisions, this.#clock);
    claim.start(this.#overdueMs / CLAIMS);
    return claim;
  }

  /** Of a saga that is over. */
  #close(id: string): Promise<void> {
    return this.#decisions.remove(this.#key("open", id));
  }

  async #find<T>(key: string): Promise<T | undefined> {
    const found = await this.#decisions.find([key]);
    return found === undefined ? undefined : (JSON.parse(found) as T);
  }

  #key(kind: string, ...parts: readonly string[]): string {
    return ["saga", kind, this.#name, ...parts].join("/");
  }
}

/** A row of records: whoever writes the next one has the saga. */
class SagaClaim {
  readonly #prefix: string;
  readonly #decisions: Decisions;
  readonly #clock: Clock;
  readonly #owner: string;
  readonly #lost = new AbortController();
  #number: number;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(prefix: string, number: number, decisions: Decisions, clock: Clock) {
    this.#prefix = prefix;
    this.#number = number;
    this.#decisions = decisions;
    this.#clock = clock;
    this.#owner = crypto.randomUUID();
  }

  get isLost(): boolean {
    return this.#lost.signal.aborted;
  }

  /** Aborts with the given one, or when another process has taken over. */
  signal(given: AbortSignal | undefined): AbortSignal {
    return given ? AbortSignal.any([given, this.#lost.signal]) : this.#lost.signal;
  }

  async renew(): Promise<boolean> {
    const key = `${this.#prefix}/${this.#number}`;
    const owner = await this.#decisions.decide([key], this.#owner);
    if (owner !== this.#owner) return false;
    this.#number++;
    return true;
  }

  start(everyMs: number): void {
    this.#timer = this.#clock.setTimer(everyMs, () => void this.#renewAgain(everyMs));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #renewAgain(everyMs: number): Promise<void> {
    // One that cannot be written is tried again; meanwhile somebody else may write it.
    const isOurs = await this.renew().catch(() => true);
    if (this.#isStopped) return;
    if (isOurs) this.start(everyMs);
    else this.#lost.abort(new Error("another process has taken the saga over"));
  }
}
