import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ConfiguredLog } from "../src/core/joint/configured-log.ts";
import { createEntry, LOG_START } from "../src/core/entry.ts";
import { Progress } from "../src/core/progress.ts";
import { FollowerSet } from "../src/internal.ts";

/** A leader and one follower. Every message can be delivered at any time, and repeatedly. */
class Pair {
  readonly log = new ConfiguredLog();
  readonly progress = new Progress(1, { maxInflightMessages: 4, maxInflightBytes: 1_000 });
  readonly messages: (() => void)[] = [];
  readonly followers = new FollowerSet(
    {
      log: this.log,
      snapshot: LOG_START,
      options: { maxAppendBytes: 1, heartbeatMs: 1, electionTimeoutMs: 10 },
    },
    {
      probesWithEntries: true,
      commitIndex: () => 0,
      sendEntries: (_, previous, { length }) =>
        this.messages.push(() => this.#receive(previous, length)),
      sendInquiry: (_, id) => this.messages.push(() => this.#receive(id, 0)),
    },
  );
  /** The follower's last index. */
  stored = 0;

  constructor() {
    this.followers.all.set("f", { progress: this.progress });
  }

  /** A number delivers the message of that age. */
  step(step: "append" | "heartbeat" | number): void {
    if (step === "append") {
      this.log.append(createEntry(1, "noop"));
    } else if (step === "heartbeat") {
      this.followers.startInterval();
      if (this.progress.seemsLost()) this.followers.sendEmpty("f", this.progress);
    } else {
      this.messages.at(-1 - step)?.();
    }
    this.followers.sendUpTo("f", this.progress, this.log.lastIndex);
  }

  /** Delivers all messages in order, for several heartbeat intervals. */
  settle(): void {
    for (let interval = 0; interval < 5; interval++) {
      this.step("heartbeat");
      for (let count = 0; this.messages.length > 0; count++) {
        if (count > 10_000) throw new Error("the leader sends in a loop");
        this.messages.shift()!();
        this.followers.sendUpTo("f", this.progress, this.log.lastIndex);
      }
    }
  }

  #receive(previous: number, count: number): void {
    const { stored, progress } = this;
    if (previous > stored) {
      this.messages.push(() => this.followers.rejected("f", progress, previous, stored));
    } else {
      this.stored = Math.max(stored, previous + count);
      this.messages.push(() => progress.accepted(previous + count));
    }
  }
}

const schedules = fc.array(
  fc.oneof(fc.constantFrom("append" as const, "heartbeat" as const), fc.nat(2), fc.nat(20)),
  { minLength: 40, maxLength: 100 },
);

describe("a follower set", () => {
  it("never takes late, duplicated or reordered replies for a loss", async () => {
    await fc.assert(
      fc.property(schedules, (steps) => {
        const pair = new Pair();
        for (const step of steps) pair.step(step);
        pair.settle();
        expect(pair.followers.takeLosses()).toBeUndefined();
        expect(pair.progress.matchIndex).toBe(pair.log.lastIndex);
      }),
    );
  });

  it("reports a loss of any size once, and repairs it", async () => {
    await fc.assert(
      fc.property(schedules, fc.nat(), (steps, cut) => {
        const pair = new Pair();
        for (const step of ["append" as const, ...steps]) pair.step(step);
        pair.settle();
        const loss = {
          node: "f",
          acknowledgedIndex: pair.stored,
          retainedIndex: cut % pair.stored,
        };
        pair.stored = loss.retainedIndex;
        pair.step("append");
        pair.settle();
        expect(pair.followers.takeLosses()).toEqual([loss]);
        expect(pair.stored).toBe(pair.log.lastIndex);
      }),
    );
  });

  it.each([
    ["sends", "is unchanged", () => {}],
    ["drops", "was compacted", (log: ConfiguredLog) => log.compactTo(1)],
    ["drops", "was truncated", (log: ConfiguredLog) => log.truncateAfter(0)],
  ])("%s the result of a disk read if the log %s", (verb, _, change) => {
    const { log, followers, messages } = new Pair();
    const entry = createEntry(1, "noop");
    log.append(entry);
    change(log);
    followers.entriesRead("f", 1, [entry]);
    expect(messages).toHaveLength(verb === "sends" ? 1 : 0);
  });
});
