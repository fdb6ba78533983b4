import { pick, type Random, seededRandom } from "@quorate/runtime";
import { expect, it } from "vitest";
import { summarizeHealth } from "../src/gateway/administration/health-summary.ts";
import type { Observed } from "../src/gateway/core/diagnosis.ts";
import { Drills } from "../src/gateway/drills.ts";
import { OutageLog } from "../src/gateway/outage-log.ts";
import type { ProcessEvent } from "../src/supervisor/supervised-process.ts";

const SHARDS = ["g1", "g2"];
const NAMES = String.raw`((?:n\d(?:, | and )?)+)`;

/** A node's process, with what has really happened to it. */
class Node {
  readonly id: string;
  pid: number | undefined = 1;
  isPaused = false;
  isCutOff = false;
  isSlow = false;
  complaint: string | undefined;
  returnedMs = -Infinity;
  emit: (event: ProcessEvent) => void = () => {};

  constructor(id: string) {
    this.id = id;
  }

  get isUp(): boolean {
    return this.pid !== undefined;
  }

  get isAway(): boolean {
    return !this.isUp || this.isPaused || this.isCutOff;
  }

  kill = (): void => void Object.assign(this, { pid: undefined, isPaused: false, isCutOff: false });
  pause = (): void => void (this.isPaused = true);
  resume = (): void => void (this.isPaused = false);
  send = (message: object): void => void Object.assign(this, message);
  onEvent = (listener: Node["emit"]): (() => void) => ((this.emit = listener), () => {});
}

/** Five nodes under random drills, elections, stalls and complaints. */
class History {
  readonly nodes = ["n1", "n2", "n3", "n4", "n5"].map((id) => new Node(id));
  readonly lastLeaders = new Map<string, Node>();
  readonly leaderless = new Set(SHARDS);
  nowMs = 0;
  readonly #log = new OutageLog({ add: () => {} }, { now: () => this.nowMs });
  readonly #drills = new Drills(() => this.nodes, this.#log);

  constructor() {
    for (const node of this.nodes) this.#log.watch(node);
  }

  step(random: Random): void {
    this.nowMs += pick(random, [100, 1_000, 4_000]);
    const node = pick(random, this.nodes);
    const shard = pick(random, SHARDS);
    const action = pick(random, [
      "fault",
      "elect",
      "elect",
      "elect",
      "depose",
      "stall",
      "complain",
    ]);
    if (node.isAway && pick(random, [true, true, false])) this.#heal(node);
    else if (!node.isUp) return;
    else if (action === "fault")
      this.#drills.run(pick(random, ["kill", "pause", "cut-off"]), node.id);
    else if (action === "depose") this.leaderless.add(shard);
    else if (action === "stall") node.isSlow = pick(random, [true, false, false]);
    else if (action === "complain") {
      const about = [`${pick(random, this.nodes).id} cannot be reached`, `${shard}: a slow disk`];
      node.complaint = pick(random, [...about, undefined]);
    } else if (!node.isAway) {
      this.lastLeaders.set(shard, node);
      this.leaderless.delete(shard);
      node.emit({ kind: "reported", report: { leads: shard } });
    }
  }

  #heal(node: Node): void {
    if (node.isUp) this.#drills.run(node.isPaused ? "resume" : "reconnect", node.id);
    else node.emit({ kind: "up", pid: (node.pid = this.nowMs) });
    if (!node.isAway) node.returnedMs = this.nowMs;
  }

  summary(): string {
    const status = {
      nodes: this.nodes.map(({ id, isSlow, complaint }) => {
        const report = { shards: [], explain: complaint ? [complaint] : [] };
        return { id, state: "up", isSlow, report };
      }),
      shards: SHARDS.map((name) => ({
        name,
        leader: this.leaderless.has(name) ? undefined : this.lastLeaders.get(name)?.id,
      })),
    } as unknown as Observed;
    const { outages } = this.#log;
    const context = { outages, nowMs: this.nowMs, writes: "orders", own: undefined, alerts: [] };
    const { headline, explanation } = summarizeHealth(status, context);
    return `${headline}. ${explanation}`;
  }

  named(text: string): Node[] {
    return this.nodes.filter(({ id }) => text.includes(id));
  }
}

function hasFault({ isUp, isPaused, isCutOff }: Node, cause: string): boolean {
  if (cause === "was killed") return !isUp;
  return isPaused === cause.includes("paused") && isCutOff === cause.includes("cut off");
}

/** Each kind of statement about a cause, with the condition under which it is true. */
const CLAIMS: [RegExp, (history: History, ...parts: string[]) => boolean][] = [
  [
    /The previous leader of (.+?), (n\d), (.+?)\./g,
    (history, shards, id, cause) =>
      shards.split(" and ").every((shard) => history.lastLeaders.get(shard)?.id === id) &&
      hasFault(history.named(id)[0]!, cause),
  ],
  [
    /(n\d) (is paused and cut off|is paused|is cut off)[.:]/g,
    (history, id, cause) => hasFault(history.named(id)[0]!, cause),
  ],
  [
    new RegExp(`${NAMES} (?:is|are) being restarted`, "g"),
    (history, ids) => history.named(ids).every(({ isUp }) => !isUp),
  ],
  [
    new RegExp(`${NAMES} (?:is|are) rejoining`, "g"),
    (history, ids) => {
      const isNamed = (id: string) =>
        history.nodes.some(({ complaint }) => complaint?.includes(id));
      const isSlowest = ({ isSlow }: Node) => isSlow || history.nodes.every((each) => !each.isSlow);
      return history
        .named(ids)
        .every(
          (node) =>
            history.nowMs - node.returnedMs < 10_000 &&
            isSlowest(node) &&
            (node.isSlow || node.complaint || isNamed(node.id)),
        );
    },
  ],
  [
    new RegExp(`${NAMES} took over from (n\\d)`, "g"),
    (_, successors, id) => !successors.includes(id),
  ],
];

it("the dashboard names only true causes, after any order of faults and elections", () => {
  const checked = new Set<RegExp>();
  for (let seed = 1; seed <= 60; seed++) {
    const random = seededRandom(seed);
    const history = new History();
    for (let step = 0; step < 60; step++) {
      history.step(random);
      const summary = history.summary();
      for (const [pattern, isTrue] of CLAIMS) {
        for (const [claim, ...parts] of summary.matchAll(pattern)) {
          checked.add(pattern);
          if (!isTrue(history, ...parts)) expect.fail(`seed ${seed}, step ${step}: ${claim}`);
        }
      }
    }
  }
  expect(checked.size).toBe(CLAIMS.length);
});
