import { describe, expect, it } from "vitest";
import { KvStateMachine, type WatchRequest, withPrefix } from "../src/index.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";
import type { WatchMessage } from "../src/watch/watch-message.ts";
import type { WatchStream } from "../src/watch/watch-stream.ts";
import { put, run } from "./machine.ts";

/** Takes all pending messages from a stream. */
function drained(stream: WatchStream): WatchMessage[] {
  const messages: WatchMessage[] = [];
  for (let next = stream.next(); next !== undefined; next = stream.next()) {
    if (next !== "working") messages.push(next);
  }
  return messages;
}

function keysOf(messages: readonly WatchMessage[]): string[] {
  return messages.map((message) =>
    message.kind === "events"
      ? message.batch.events.map(({ kv }) => `${kv.key}@${kv.modRevision}`).join(" ")
      : message.kind,
  );
}

function started(...requests: WatchRequest[]): { machine: KvStateMachine; stream: WatchStream } {
  const machine = new KvStateMachine();
  const stream = new WatchHub(machine).openStream();
  for (const each of requests) stream.watch(each);
  drained(stream);
  return { machine, stream };
}

describe("watches", () => {
  it("starts after the current revision or at the requested one, even in the future", () => {
    const machine = new KvStateMachine();
    for (let write = 0; write < 3; write++) run(machine, put("a")); // revisions 2 to 4
    const stream = new WatchHub(machine).openStream();
    const ids = [0, 3, 6].map((startRevision) => stream.watch({ key: "a", startRevision }));
    for (let write = 0; write < 3; write++) run(machine, put("a"));
    const byWatch = new Map<number, string>();
    for (const message of drained(stream)) {
      byWatch.set(message.watchId, keysOf([message])[0]!);
    }
    expect(ids.map((id) => byWatch.get(id))).toEqual([
      "a@5 a@6 a@7",
      "a@3 a@4 a@5 a@6 a@7",
      "a@6 a@7",
    ]);
  });

  it("a watch that starts at the compacted revision gets all its events, including deletes", () => {
    const machine = new KvStateMachine();
    run(machine, put("a"));
    run(machine, { kind: "delete", key: "a" }); // revision 3
    run(machine, put("b"));
    run(machine, { kind: "compact", revision: 3 });
    const stream = new WatchHub(machine).openStream();
    stream.watch({ ...withPrefix(""), startRevision: 3 });
    expect(keysOf(drained(stream))).toEqual(["a@3 b@4"]);
  });

  it("ends as `compacted` if its next events are compacted, while other watches continue", () => {
    const { machine, stream } = started();
    for (let write = 0; write < 4; write++) run(machine, put("a")); // revisions 2 to 5
    run(machine, { kind: "compact", revision: 4 });
    const gone = stream.watch({ key: "a", startRevision: 3 });
    const kept = stream.watch({ key: "a", startRevision: 4 });
    const messages = drained(stream);
    expect(messages).toMatchObject([
      { kind: "compacted", watchId: gone, compactRevision: 4 },
      { kind: "events", watchId: kept },
    ]);
    expect(stream.cancel(gone)).toBe(false);
  });

  it("a slow watch needs bounded memory and gets every event from history", () => {
    const { machine, stream } = started(withPrefix("a"), { key: "a/7" });
    for (let write = 0; write < 40_000; write++) run(machine, put(`a/${write % 10}`));
    const events = drained(stream).flatMap((message) =>
      message.kind === "events" ? message.batch.events.map((event) => ({ ...event, message })) : [],
    );
    const of = (watchId: number): number[] =>
      events.filter(({ message }) => message.watchId === watchId).map(({ kv }) => kv.modRevision);
    expect(of(1)).toEqual(Array.from({ length: 40_000 }, (_, at) => at + 2));
    expect(of(2)).toEqual(Array.from({ length: 4_000 }, (_, at) => at * 10 + 9));
  });

  it("watches of one range share their batches and encodings", () => {
    const { machine, stream } = started(withPrefix("a"), withPrefix("a"));
    run(machine, put("a/1"));
    const [one, other] = drained(stream);
    if (one?.kind !== "events" || other?.kind !== "events") throw new Error("no events");
    expect([one.watchId, other.watchId]).toEqual([1, 2]);
    expect(other.batch).toBe(one.batch);
    expect(other.batch.encode()).toBe(one.batch.encode());
  });

  it("reports progress once it has caught up, even if its keys did not change", () => {
    const { machine, stream } = started({ key: "a" });
    run(machine, put("b"));
    run(machine, put("a"));
    run(machine, put("b"));
    stream.requestProgress();
    expect(drained(stream)).toMatchObject([
      { kind: "events", watchId: 1 },
      { kind: "progress", watchId: 1, revision: 4 },
    ]);
    stream.requestProgress(1);
    expect(drained(stream)).toMatchObject([{ kind: "progress", revision: 4 }]);
  });

  it("splits a large revision into marked fragments", () => {
    const machine = new KvStateMachine();
    const stream = new WatchHub(machine).openStream({ maxMessageBytes: 100 });
    stream.watch(withPrefix("a"));
    const success = ["a/1", "a/2", "a/3", "a/4", "a/5"].map((each) => put(each, "x")) as never;
    run(machine, put("a/0"));
    run(machine, { kind: "transaction", compares: [], success, failure: [] });
    run(machine, put("a/6"));
    const messages = drained(stream);
    expect(keysOf(messages)).toEqual(["a/0@2", "a/1@3 a/2@3", "a/3@3 a/4@3", "a/5@3 a/6@4"]);
    expect(messages.map((each) => each.kind === "events" && each.isFragment)).toEqual([
      false,
      true,
      true,
      false,
    ]);
  });

  it("a cancelled watch gets no more messages, including pending ones", () => {
    const { machine, stream } = started({ key: "a" }, { key: "a" });
    run(machine, put("a"));
    expect(stream.cancel(1)).toBe(true);
    expect(stream.cancel(1)).toBe(false);
    expect(drained(stream)).toMatchObject([{ watchId: 2 }]);
    stream.close();
    run(machine, put("a"));
    expect(drained(stream)).toEqual([]);
  });

  it("calls onReadable once, and again only after all messages were taken", () => {
    const machine = new KvStateMachine();
    let readable = 0;
    const stream = new WatchHub(machine).openStream({ onReadable: () => readable++ });
    for (let watch = 0; watch < 10; watch++) stream.watch({ key: "a" });
    expect(readable).toBe(1);
    drained(stream);
    run(machine, put("a"));
    run(machine, put("a"));
    expect(readable).toBe(2);
    stream.next();
    run(machine, put("a"));
    expect(readable).toBe(2);
    drained(stream);
    run(machine, put("a"));
    expect(readable).toBe(3);
  });

  it("rejects an empty key and an invalid start revision", () => {
    const { stream } = started();
    for (const [each, code] of [
      [{ key: "" }, "empty-key"],
      [{ key: "a", startRevision: -1 }, "invalid-option"],
    ] as const) {
      expect(() => stream.watch(each)).toThrow(expect.objectContaining({ code }));
    }
  });
});
