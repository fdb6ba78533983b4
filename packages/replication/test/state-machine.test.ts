import { FileSystemError } from "@quorate/runtime";
import { describe, expect, it, vi } from "vitest";
import { applyCommands, SessionedStateMachine } from "../src/sessioned-state-machine.ts";
import { committedOf } from "../src/command-bytes.ts";
import { failureOf } from "../src/driver/failure.ts";
import { restoreInto, snapshotOf } from "../src/machine-snapshots.ts";
import type { StateMachine } from "../src/state-machine.ts";

const BYTES = Uint8Array.of(1, 2);
const COMMANDS = [7, 9].map((index) => ({ index, command: BYTES }));

const machineWith = (methods: object): StateMachine => methods as StateMachine;

const throwing = (thrown: unknown) => (): never => {
  throw thrown;
};

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<number[]> {
  const bytes: number[] = [];
  for await (const chunk of chunks) bytes.push(...chunk);
  return bytes;
}

async function* twoChunks(thenThrow?: Error): AsyncIterable<Uint8Array> {
  yield* [BYTES, BYTES];
  if (thenThrow) throw thenThrow;
}

it.each([[[0]], [[3]], [[2, 0, 9_000, 1]]])(
  "apply may retain and modify commands of %j bytes without changing the log",
  (sizes) => {
    const machine = new SessionedStateMachine(
      machineWith({
        apply: (entries) => entries.map(({ command }) => command.fill(command[0] + 1)),
      }),
    );
    const filled = (first: number, headBytes: number) =>
      sizes.map((size, at) => {
        const bytes = at % 2 ? new Uint8Array(headBytes + size) : Buffer.alloc(headBytes + size);
        return bytes.fill(first + at, headBytes);
      });
    // A plain command follows one zero byte.
    const log = filled(1, 1);
    const retained = machine.apply(log.map((command, index) => ({ index, command })));
    machine.apply([{ index: 9, command: Uint8Array.of(0, 1, 2) }]);
    expect(log).toStrictEqual(filled(1, 1));
    // Every node passes the same class, because `slice` and `toString` of a `Buffer` differ.
    const results = filled(2, 0).map((bytes) => new Uint8Array(bytes));
    expect(retained).toStrictEqual(results.map((result) => ({ kind: "result", result })));
  },
);

it("retained commands do not keep the application's other buffers alive", () => {
  const buffers = Array.from({ length: 1_000 }, (_, index) => {
    const bytes = Buffer.from("x".repeat(3_000)).subarray(0, 32);
    return committedOf([{ index, bytes, start: 8, end: 32 }], false)[0].command.buffer;
  });
  const held = [...new Set(buffers)].reduce((sum, { byteLength }) => sum + byteLength, 0);
  expect(held).toBeLessThan(2 * 32_000);
});

describe("a faulty apply", () => {
  const cyclic = new Error("cyclic");
  cyclic.cause = cyclic;

  it.each<[string, () => unknown]>([
    ["entries 7 to 9: outer: inner", throwing(new Error("outer", { cause: new Error("inner") }))],
    ["entries 7 to 9: a string", throwing("a string")],
    ["entries 7 to 9: undefined", throwing(undefined)],
    ["entries 7 to 9: an object", throwing(Object.create(null))],
    ["entries 7 to 9: cyclic", throwing(cyclic)],
    ["per command (2), not undefined", () => undefined],
    ["per command (2), not a Promise", async () => [BYTES, BYTES]],
    ["per command (2), not an array of length 1", () => [BYTES]],
    ["entry 9: the result must be a Uint8Array, not 5", () => [BYTES, 5]],
  ])("is reported with its log entries: %s", (message, apply) => {
    expect(() => applyCommands(machineWith({ apply }), COMMANDS, () => true)).toThrow(message);
  });

  it("outside a session, passes on a result that is not bytes, with one warning", () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const results = applyCommands(machineWith({ apply: () => [4, 5] }), COMMANDS, () => false);
    const warnings = warn.mock.calls.length;
    warn.mockRestore();
    expect([results, warnings]).toEqual([[4, 5], 1]);
  });
});

describe("snapshot", () => {
  it.each<[string, () => unknown]>([
    ["an array", () => [BYTES]],
    ["a single chunk", () => BYTES],
    ["a promise", async () => BYTES],
  ])("may return %s", async (_kind, snapshot) => {
    expect(await collect(snapshotOf(machineWith({ snapshot })))).toEqual([1, 2]);
  });

  it.each<[string, () => unknown]>([
    ["each chunk must be a Uint8Array, not a value of type string", () => ["text"]],
    ["it must return an iterable of Uint8Array, not undefined", () => undefined],
    ["at once", throwing(new Error("at once"))],
    ["later", () => twoChunks(new Error("later"))],
  ])("fails as the state machine's fault: %s", async (problem, snapshot) => {
    const read = async (): Promise<unknown> => collect(snapshotOf(machineWith({ snapshot })));
    expect(
      failureOf("storage-failed", await read().catch((error: unknown) => error)),
    ).toMatchObject({
      code: "state-machine-failed",
      message: `the state machine's snapshot() failed: ${problem}`,
    });
  });
});

describe("restore", () => {
  it("fails as the state machine's fault if it cannot parse the snapshot", async () => {
    const cause = new SyntaxError("unknown format");
    const restoring = restoreInto(machineWith({ restore: throwing(cause) }), twoChunks());
    await expect(restoring).rejects.toMatchObject({ code: "state-machine-failed", cause });
  });

  it("fails with the disk's error, even if the machine swallows it", async () => {
    const error = new FileSystemError("io-error", "/snapshot", "EIO");
    const restore = (chunks: AsyncIterable<Uint8Array>) => collect(chunks).catch(() => {});
    await expect(restoreInto(machineWith({ restore }), twoChunks(error))).rejects.toBe(error);
  });

  it.each([
    [3, [3]],
    [66, [64, 1, 1]],
  ])("receives the first 64 MiB as one chunk: %i MiB", async (count, expected) => {
    const mebibyte = new Uint8Array(2 ** 20);
    async function* source(): AsyncIterable<Uint8Array> {
      for (let at = 0; at < count; at++) yield mebibyte;
    }
    const sizes: number[] = [];
    const restore = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const chunk of chunks) sizes.push(chunk.length / 2 ** 20);
    };
    await restoreInto(machineWith({ restore }), source());
    expect(sizes).toEqual(expected);
  });

  it("fails if it leaves bytes unread", async () => {
    await restoreInto(machineWith({ restore: collect }), twoChunks());
    const restore = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
      for await (const _ of chunks) break;
    };
    const machine = machineWith({ restore, concurrentSnapshots: true });
    await expect(restoreInto(machine, twoChunks())).rejects.toMatchObject({
      code: "state-machine-failed",
      message: expect.stringContaining("left 2 bytes of the snapshot unread"),
    });
  });
});
