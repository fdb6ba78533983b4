import { describe, expect, it } from "vitest";
import { Ledger } from "../src/compliance/ledger.ts";
import { encodeLogCommand, type LogCommand } from "../src/log-command.ts";
import { LocalLog } from "../src/index.ts";
import { SessionedStateMachine } from "../src/sessioned-state-machine.ts";
import { SessionTable } from "../src/session-table.ts";
import { validatedSessionOptions } from "../src/session-options.ts";

function apply(machine: SessionedStateMachine, index: number, entry: LogCommand): unknown {
  return machine.apply([{ index, command: encodeLogCommand(entry) }])[0];
}

const open = (nonce: number): LogCommand => ({ kind: "open-session", timeMs: 0, seed: 5, nonce });

describe("random session IDs", () => {
  it("a nonce and the first cluster ID survive a snapshot", async () => {
    const machine = new SessionedStateMachine(new Ledger());
    apply(machine, 1, { kind: "identify", clusterId: 11 });
    const opened = apply(machine, 2, open(7));
    const restored = new SessionedStateMachine(new Ledger());
    await restored.restore(machine.snapshot());
    apply(restored, 3, { kind: "identify", clusterId: 12 });
    expect(apply(restored, 4, open(7))).toEqual(opened);
    expect(restored).toMatchObject({ clusterId: 11, sessionCount: 1 });
  });

  it("a nonce survives in the records of a durable state", () => {
    const table = new SessionTable(validatedSessionOptions(), true);
    const id = table.openRandom(1, 5, 7);
    const loaded = new SessionTable(validatedSessionOptions());
    loaded.load(
      0,
      [...table.changes()].map(([each, record]) => [each, record!]),
    );
    expect(loaded.idOf(7)).toBe(id);
  });

  it("a delayed duplicate of an open does not bring an expired session back", () => {
    const machine = new SessionedStateMachine(new Ledger(), { maxSessions: 1 });
    const first = apply(machine, 1, open(7));
    apply(machine, 2, open(8));
    expect(apply(machine, 3, open(7))).not.toEqual(first);
  });

  it("two local logs have different cluster IDs and session IDs", async () => {
    await using one = new LocalLog(new Ledger());
    await using other = new LocalLog(new Ledger());
    expect(one.status().clusterId).not.toBe(other.status().clusterId);
    expect(await one.openSession({ nonce: 1 })).not.toEqual(await other.openSession({ nonce: 1 }));
  });
});

describe("a command that is not bytes", () => {
  it("is rejected by a local log, without its value in the message", async () => {
    const log = new LocalLog(new Ledger());
    await expect(log.propose("secret" as never)).rejects.toThrow(/Uint8Array.*, not a string$/);
  });

  it("is skipped if an earlier release wrote it to the log as an empty entry", () => {
    const machine = new SessionedStateMachine(new Ledger());
    const command = encodeLogCommand({ kind: "plain", command: Buffer.from("a") });
    machine.apply([
      { index: 1, command: new Uint8Array(0) },
      { index: 2, command },
    ]);
    expect(machine.machine.lines).toEqual(["a"]);
  });
});
