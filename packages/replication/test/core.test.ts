import { describe, expect, it } from "vitest";
import { createEntry } from "../src/core/entry.ts";
import { Durability, DurableWrite, Outbox } from "../src/core/durability.ts";
import { inRuns } from "../src/core/disk-reads.ts";

class Write extends DurableWrite {}

/** Tracks writes that consist only of the first log index they change. */
class Writes extends Durability<string> {
  protected override changedFrom = Number.POSITIVE_INFINITY;

  protected override get hasChanged(): boolean {
    return this.changedFrom < Number.POSITIVE_INFINITY;
  }

  change(from: number): void {
    this.changedFrom = Math.min(this.changedFrom, from);
  }

  take(): Write {
    const write = new Write(this.issue());
    this.changedFrom = Number.POSITIVE_INFINITY;
    return write;
  }

  released(): string[] {
    const messages: string[] = [];
    this.release(
      (to, message) => messages.push(`${to}: ${message}`),
      (message, next) => message[0] === next[0],
    );
    return messages;
  }
}

describe("persist before you respond", () => {
  it("the compiler requires a write's proof for an acknowledgement, and rejects a forged one", () => {
    const outbox = new Outbox<"a question", "a vote">();
    outbox.send("n1", "a question");
    // @ts-expect-error: an acknowledgement needs a proof.
    outbox.send("n1", "a vote");
    // @ts-expect-error: only a write gives a proof.
    outbox.sendPromise("n1", "a vote", { sequence: 1 });
    outbox.sendPromise("n1", "a vote", new Write(1).persisted());
    expect(outbox.take()).toHaveLength(4);
  });

  it("a response waits for the write of all earlier changes, and for no later write", () => {
    const writes = new Writes();
    writes.promise("n1", "nothing to wait for");
    writes.change(1);
    writes.promise("n1", "first");
    const first = writes.take();
    writes.promise("n1", "still of the first");
    writes.change(2);
    writes.promise("n1", "of the second");
    const second = writes.take();
    expect(writes.released()).toEqual(["n1: nothing to wait for"]);
    writes.persisted(first.persisted());
    expect(writes.released()).toEqual(["n1: first", "n1: still of the first"]);
    writes.persisted(second.persisted());
    expect(writes.released()).toEqual(["n1: of the second"]);
  });

  it("a response is omitted if the next one to the same node supersedes it", () => {
    const writes = new Writes();
    for (const message of ["a1", "a2", "b1", "a3"]) writes.promise("n1", message);
    writes.promise("n2", "a4");
    expect(writes.released()).toEqual(["n1: a2", "n1: b1", "n1: a3", "n2: a4"]);
  });

  it("an index is durable when no write in flight changes it or an earlier index", () => {
    const writes = new Writes();
    writes.change(5);
    const first = writes.take();
    writes.change(3);
    expect(writes.durableIndex).toBe(2);
    const second = writes.take();
    writes.persisted(first.persisted());
    expect(writes.durableIndex).toBe(2);
    writes.persisted(second.persisted());
    expect(writes.durableIndex).toBe(Number.POSITIVE_INFINITY);
  });

  it("a write that completes twice, or was never issued, breaks an invariant", () => {
    const writes = new Writes();
    writes.change(1);
    const write = writes.take();
    const isBroken = expect.objectContaining({ code: "invariant-broken" });
    expect(() => writes.persisted(new Write(2).persisted())).toThrow(isBroken);
    writes.persisted(write.persisted());
    expect(() => writes.persisted(write.persisted())).toThrow(isBroken);
  });
});

describe("splitting entries into messages", () => {
  it.each([
    ["entries that fit share a message", [10, 10, 10], [[10, 10], [10]]],
    ["an oversized entry is sent alone", [40, 10, 40, 10, 10], [[40], [10], [40], [10, 10]]],
    ["no entries produce no message", [], []],
  ])("%s", (_title, sizes, runs) => {
    const entries = sizes.map((size) => createEntry(1, "command", new Uint8Array(size - 7)));
    const found = [...inRuns(entries, 25)].map((run) => run.map(({ record }) => record.length));
    expect(found).toEqual(runs);
  });
});
