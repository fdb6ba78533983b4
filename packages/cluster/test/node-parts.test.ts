import { PaxosError } from "@quorate/paxos/register";
import { ReplicationError } from "@quorate/replication";
import { describe, expect, it } from "vitest";
import { describeDamages, type NodePart, NodeParts } from "../src/nodes/node-parts.ts";

/** A part whose start and failure the test controls. */
class FakePart implements NodePart {
  readonly #listeners = new Set<(error: Error) => void>();
  started!: () => void;
  refused!: (error: Error) => void;
  isStopped = false;

  readonly #start = new Promise<void>((resolve, reject) => {
    this.started = resolve;
    this.refused = reject;
  });

  start(): Promise<void> {
    return this.#start;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
  }

  onFailure(listener: (error: Error) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  fail(error: Error): void {
    for (const listener of this.#listeners) listener(error);
  }
}

describe("a node", () => {
  it("reports a part that failed while another was still starting", async () => {
    const [small, large] = [new FakePart(), new FakePart()];
    const parts = new NodeParts("/n1", new Map(Object.entries({ small, large })));
    const started = parts.start();
    small.started();
    const full = new Error("no space left on device");
    small.fail(full);
    large.started();
    await started;
    const told: Error[] = [];
    parts.onFailure((error) => told.push(error));
    expect(told).toEqual([full]);
    const later = new Error("no space here either");
    large.fail(later);
    expect(told).toEqual([full, later]);
  });

  it("with a corrupt part stops all parts and reports all corruption", async () => {
    const [early, late, damaged, config] = Array.from({ length: 4 }, () => new FakePart()) as [
      ...[FakePart, FakePart, FakePart, FakePart],
    ];
    const parts = new NodeParts("/n1", new Map(Object.entries({ early, late, damaged, config })));
    const started = parts.start();
    early.started();
    config.refused(new PaxosError("damaged", "not a record"));
    damaged.refused(new ReplicationError("damaged", "its ends do not fit"));
    late.started();
    expect(await started).toEqual([
      { part: "damaged", folder: "damaged", file: "/n1/damaged", reason: "its ends do not fit" },
      { part: "config", folder: "config", file: "/n1/config", reason: "not a record" },
    ]);
    expect([early.isStopped, late.isStopped]).toEqual([true, true]);
  });

  it("reports every part that shares a corrupt directory", async () => {
    const [one, two, other] = [new FakePart(), new FakePart(), new FakePart()];
    const parts = new Map(Object.entries({ one, two, other }));
    const directoryOf = (part: string): string => (part === "other" ? part : "shared");
    const started = new NodeParts("/n1", parts, directoryOf).start();
    for (const part of [one, other]) part.started();
    two.refused(new ReplicationError("damaged", "its ends do not fit"));
    const damage = { folder: "shared", file: "/n1/shared", reason: "its ends do not fit" };
    const damages = await started;
    expect(damages).toEqual([
      { part: "one", ...damage },
      { part: "two", ...damage },
    ]);
    expect(describeDamages(damages)).toBe(
      "one, two are damaged in /n1/shared (its ends do not fit)",
    );
  });

  it("rejects the start with any error other than corruption", async () => {
    const part = new FakePart();
    const started = new NodeParts("/n1", new Map([["part", part]])).start();
    const error = new ReplicationError("wrong-directory", "it is another node's");
    part.refused(error);
    await expect(started).rejects.toBe(error);
  });
});
