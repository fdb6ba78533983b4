import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { Drills } from "../src/gateway/drills.ts";
import { EventLog } from "../src/gateway/event-log.ts";
import { OutageLog } from "../src/gateway/outage-log.ts";
import type { ProcessEvent } from "../src/supervisor/supervised-process.ts";

/** A fake process that records calls and emits the test's events. */
class Watched {
  readonly id: string;
  pid: number | undefined = 1;
  isUp = true;
  readonly done: unknown[] = [];
  tellAll: (event: ProcessEvent) => void = () => {};

  constructor(id: string) {
    this.id = id;
  }

  kill = (): void => void this.done.push("kill");
  pause = (): void => void this.done.push("pause");
  resume = (): void => void this.done.push("resume");
  send = (message: unknown): void => void this.done.push(message);

  onEvent(listener: (event: ProcessEvent) => void): () => void {
    this.tellAll = listener;
    return () => {};
  }
}

function watched() {
  const clock = new VirtualClock();
  const events = new EventLog(clock);
  const outages = new OutageLog(events, clock);
  const [one, two] = [new Watched("n1"), new Watched("n2")];
  for (const process of [one, two]) outages.watch(process);
  const texts = (): readonly string[] => events.after().map(({ text }) => text);
  return { clock, one, two, texts, outages, drills: new Drills(() => [one, two], outages) };
}

describe("drills", () => {
  it("inject the fault, and report the successor and the failover time", async () => {
    const { clock, one, two, texts, drills } = watched();
    one.tellAll({ kind: "reported", report: { leads: "g1" } });
    drills.run("kill", "n1");
    await clock.advance(900);
    two.tellAll({ kind: "reported", report: { leads: "g1" } });
    // The supervisor's later report belongs to the same outage.
    one.tellAll({ kind: "ended", reason: "its process ended by SIGKILL" });
    await clock.advance(1_100);
    one.tellAll({ kind: "up", pid: 2 });
    expect(one.done).toEqual(["kill"]);
    expect(texts()).toEqual([
      "n1 leads g1",
      "n1 was killed; it led g1",
      "n2 leads g1 after 0.9 s",
      "n1 is back after 2.0 s",
    ]);
  });

  it("stay active until they are undone or the process restarts", () => {
    const { one, drills } = watched();
    drills.run("cut-off", "n1");
    expect(drills.faultsOf("n1")).toEqual(["cut off"]);
    drills.run("reconnect", "n1");
    expect([drills.faultsOf("n1"), one.done]).toEqual([
      [],
      [{ isCutOff: true }, { isCutOff: false }],
    ]);
    drills.run("pause", "n1");
    expect(drills.faultsOf("n1")).toEqual(["paused"]);
    one.pid = 2;
    expect(drills.faultsOf("n1")).toEqual([]);
  });

  it.each([
    ["pause", "cut-off", "reconnect", "paused", "resume"],
    ["cut-off", "pause", "resume", "cut off", "reconnect"],
    ["pause", "cut-off", "resume", "cut off", "reconnect"],
  ] as const)("after %s, %s and %s, leave the process %s", (first, second, undo, left, last) => {
    const { drills, outages } = watched();
    for (const drill of [first, second, undo, undo]) drills.run(drill, "n1");
    expect(drills.faultsOf("n1")).toEqual([left]);
    expect(outages.outages).toEqual([{ id: "n1", cause: `is ${left}`, sinceMs: 0, led: [] }]);
    drills.run(last, "n1");
    expect(outages.outages).toMatchObject([{ backAfterMs: 0 }]);
  });

  it("do not end the outage of a killed process when its pause is undone", () => {
    const { drills, outages } = watched();
    for (const drill of ["pause", "kill", "resume"] as const) drills.run(drill, "n1");
    expect(outages.outages).toEqual([{ id: "n1", cause: "was killed", sinceMs: 0, led: [] }]);
  });

  it("are rejected for a process that is unknown or not running", () => {
    const { one, drills } = watched();
    expect(() => drills.run("kill", "n9")).toThrow("unknown process n9");
    one.isUp = false;
    expect(() => drills.run("cut-off", "n1")).toThrow("n1 is still starting");
    one.pid = undefined;
    expect(() => drills.run("kill", "n1")).toThrow("n1 is not running");
  });
});
