import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { keyGroup } from "../../src/core/state/key-groups.ts";
import { keyedLayer } from "../../src/core/state/keyed-layers.ts";
import type { OperatorLayer } from "../../src/core/state/layer.ts";
import { StreamError } from "../../src/index.ts";
import { lmdbState } from "../../src/lmdb.ts";
import { bootId } from "../../src/lmdb/boot.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { all, wholeLayer } from "../core/state/whole-layer.ts";
import { fileOf, KEY_GROUPS, State, type StateOptions } from "./state-incarnation.ts";

const KEYS = Array.from({ length: 40 }, (_, at) => `key ${at}`);

describe("a state file", () => {
  let directory = "";
  let layers: OperatorLayer[] = [];
  const opened: State[] = [];
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-files-"));
    layers = [];
  });
  afterEach(async () => {
    for (const state of opened.splice(0)) await state.close();
    await rm(directory, { recursive: true });
  });

  const open = (options: StateOptions = {}, of = layers): State => {
    const state = new State(of, { directory, ...options });
    opened.push(state);
    return state;
  };
  const takeLayer = (state: State): void => void layers.push(wholeLayer(state.rows, 1, KEY_GROUPS));
  const keep = (state: State): void => {
    const settling = state.rows.paged?.kept();
    while (settling?.next().done === false);
  };
  /** Writes two layers, and leaves the file at the second. */
  const filled = async (): Promise<readonly string[]> => {
    const state = open();
    for (const key of KEYS) state.put(key, "one", { key });
    takeLayer(state);
    keep(state);
    for (const key of KEYS.slice(0, 20)) state.put(key, "two", 2);
    for (const key of KEYS.slice(0, 5)) state.put(key, "one", undefined);
    for (const key of KEYS.slice(0, 3)) state.put(key, "two", undefined);
    takeLayer(state);
    keep(state);
    const { contents } = state;
    await state.close();
    return contents;
  };
  const file = (subtask = 0): string => {
    const dir = fileOf(directory, subtask);
    return join(dir, readdirSync(dir).find((name) => name.endsWith(".mdb")) as string);
  };

  it.skipIf(process.platform === "win32")("is accessible only to its owner", async () => {
    await filled();
    const modeOf = (path: string): number => statSync(path).mode & 0o777;
    const files = [file(), `${file()}-lock`, `${file()}-boot`];
    expect(modeOf(fileOf(directory))).toBe(0o700);
    expect(files.map(modeOf)).toEqual([0o600, 0o600, 0o600]);
    chmodSync(file(), 0o644);
    open();
    expect(modeOf(file())).toBe(0o600);
  });

  it("that matches the newest checkpoint is reused without reading the layers' rows", async () => {
    const contents = await filled();
    const again = open();
    expect(again.groupsRead).toBe(0);
    expect(again.contents).toEqual(contents);
    expect(again.rows.inMemory).toBe(0);
    expect(wholeLayer(again.rows, 1, KEY_GROUPS).groups.size).toBe(0);
  });

  it("merges, scans and restores more rows of one key group than a transaction holds", async () => {
    const keys: string[] = [];
    for (let at = 0; keys.length < 4_200; at++)
      if (keyGroup(`${at}`, KEY_GROUPS) === 0) keys.push(`${at}`);
    const memory = new State([]);
    const state = open({ maxRowsInMemory: 2_048 });
    for (const key of keys) for (const each of [memory, state]) each.put(key, "one", 1);
    takeLayer(state);
    for (const key of keys.slice(0, 300)) state.put(key, "one", "lost");
    await state.close();
    const { contents } = memory;
    expect(open()).toMatchObject({ groupsRead: 0, contents });
    expect(open({ directory: join(directory, "empty") }).contents).toEqual(contents);
  });

  it("is reused after a crash, whether or not its last layer was stored", async () => {
    for (const isKept of [false, true]) {
      const state = open({}, layers);
      for (const key of KEYS) state.put(key, "one", { key, isKept });
      takeLayer(state);
      keep(state);
      const before = state.contents;
      for (const key of KEYS) state.put(key, "two", 2);
      takeLayer(state);
      const after = state.contents;
      for (const key of KEYS) state.put(key, "one", "lost");
      await state.close();
      if (!isKept) layers.pop();
      const again = open();
      expect(again.groupsRead).toBe(0);
      expect(again.contents).toEqual(isKept ? after : before);
      await again.close();
    }
  });

  it("is rebuilt if it has partly merged a layer that was lost", async () => {
    const state = open({ names: ["one"] });
    for (const key of KEYS) state.put(key, "one", 1);
    takeLayer(state);
    keep(state);
    const before = state.contents;
    for (const key of KEYS) state.put(key, "one", 2);
    state.rows.paged?.freeze(2);
    await state.close();
    // Simulate a crash partway through merging a stored layer.
    const merging = open({ names: ["one"] });
    for (const key of KEYS) merging.put(key, "one", 2);
    const pieces = merging.rows.paged?.freeze(2).groups();
    while (!pieces?.next().done);
    merging.rows.paged?.kept().next();
    await merging.close();
    const again = open({ names: ["one"] });
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(before);
  });

  it("that is still merging at the next barrier includes all later changes in that layer", async () => {
    const state = open();
    for (const key of KEYS) state.put(key, "one", 1);
    takeLayer(state);
    const settling = state.rows.paged?.kept();
    for (const key of KEYS) state.put(key, "one", 2);
    const pieces = { rows: 4, atOnceRows: 0 };
    const next = keyedLayer(state.rows, 1, { keyGroups: KEY_GROUPS, codec: v8Codec, pieces });
    expect(next.next().done).toBe(false);
    while (settling?.next().done === false);
    layers.push(all(next));
    const { contents } = state;
    await state.close();
    expect(open({ directory: undefined }).contents).toEqual(contents);
  });

  it.each<[string, StateOptions]>([
    ["other state names", { names: ["two", "one", "three"] }],
    ["more subtasks", { subtask: 0, subtasks: 2 }],
    [
      "another version of a state",
      { migrations: { two: { version: 2, migrate: (n: number) => n } } },
    ],
  ])("is rebuilt from the layers for %s", async (_, options) => {
    const contents = await filled();
    const again = open(options);
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("that was rebuilt is reused at the next start", async () => {
    const contents = await filled();
    const other = open({}, layers.slice(0, 1));
    expect(other.groupsRead).toBeGreaterThan(0);
    await other.close();
    const again = open({}, layers.slice(0, 1));
    expect(again.groupsRead).toBe(0);
    await again.close();
    const newest = open();
    expect(newest.groupsRead).toBeGreaterThan(0);
    expect(newest.contents).toEqual(contents);
  });

  it("is empty at a start without a checkpoint", async () => {
    await filled();
    expect(open({}, []).contents).toEqual([]);
  });

  it("writes all migrated rows to the next layer", async () => {
    await filled();
    const migrations = { two: { version: 2, migrate: (n: number) => `${n}` } };
    const migrated = open({ migrations });
    takeLayer(migrated);
    const inMemory = new State(layers, { migrations });
    expect(migrated.contents).toEqual(inMemory.contents);
    const last = new State(layers.slice(-1), { migrations });
    expect(last.contents).toEqual(inMemory.contents);
  });

  it.each<[string, (path: string) => void]>([
    ["garbage", (path) => writeFileSync(path, Buffer.alloc(20_000, 0xa5))],
    ["no data", (path) => writeFileSync(path, "")],
    [
      "only half of its data",
      (path) => truncateSync(path, Math.floor(statSync(path).size / 2 / 4096) * 4096),
    ],
  ])("that contains %s is recreated", async (_, damage) => {
    const contents = await filled();
    damage(file());
    const again = open();
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("from before the last reboot is never opened", async () => {
    const contents = await filled();
    expect(readFileSync(`${file()}-boot`, "utf8")).toBe(bootId() ?? "");
    writeFileSync(`${file()}-boot`, "another");
    // LMDB would crash the process on a corrupt file with a valid header.
    const bytes = readFileSync(file());
    writeFileSync(file(), bytes.fill(0xff, 8192));
    const again = open();
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("reports a corrupt row, and is rebuilt at the next start", async () => {
    const contents = await filled();
    const bytes = readFileSync(file());
    const needle = Buffer.from("key 30");
    for (let at = bytes.indexOf(needle); at >= 0; at = bytes.indexOf(needle, at + 1)) {
      bytes[at + needle.length - 1] = "1".charCodeAt(0);
    }
    writeFileSync(file(), bytes);
    const damaged = open();
    const failure = expect.objectContaining({
      code: "state-failed",
      message: expect.stringMatching(
        /has a corrupt row\. .*delete them while the pipeline is stopped/,
      ),
    });
    expect(() => damaged.put("key 30", "one", 1)).toThrow(failure);
    // A caller that ignores the error cannot take a checkpoint.
    expect(() => wholeLayer(damaged.rows, 1, KEY_GROUPS)).toThrow(StreamError);
    await damaged.close();
    const again = open();
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("rejects writes after another run has opened it", async () => {
    const contents = await filled();
    const one = open();
    const other = open();
    const failure = expect.objectContaining({
      code: "state-failed",
      message: expect.stringContaining("was opened by another run"),
    });
    one.put("key 0", "one", "wrong");
    expect(() => wholeLayer(one.rows, 1, KEY_GROUPS)).toThrow(failure);
    expect(other.contents).toEqual(contents);
  });

  it("with a state that cannot be encoded fails and names the key", () => {
    const state = open({ maxRowsInMemory: 1 });
    state.put("a", "one", () => {});
    const failure = {
      code: "state-failed",
      message: expect.stringContaining("state one of key a "),
    };
    expect(() => state.put("b", "one", 1)).toThrow(expect.objectContaining(failure));
    expect(() => state.put("c", "one", 1)).toThrow(expect.objectContaining(failure));
  });

  it("of a removed operator or subtask is deleted", async () => {
    const place = { keyGroups: KEY_GROUPS, codec: v8Codec };
    const backend = lmdbState({ directory });
    for (const [subtasks, operators] of [
      [3, ["sum", "Sum", "ü/../*"]],
      [2, ["sum"]],
    ] as const) {
      for (let subtask = 0; subtask < subtasks; subtask++) {
        const state = backend.open({ ...place, subtask, subtasks });
        for (const operator of operators) state.rowsOf(operator);
        state.opened();
        await state.close();
      }
    }
    expect(readdirSync(directory).toSorted()).toEqual(["subtask-0", "subtask-1"]);
    expect(
      readdirSync(join(directory, "subtask-0")).filter((name) => name.endsWith(".mdb")),
    ).toHaveLength(1);
    expect(existsSync(file(1))).toBe(true);
  });

  it("is the only kind of file that a start deletes", () => {
    const foreign = ["subtask-notes/plan.txt", "subtask-7/plan.txt", "subtask-0/customers.mdb"];
    for (const name of foreign) {
      mkdirSync(dirname(join(directory, name)));
      writeFileSync(join(directory, name), "mine");
    }
    const place = { keyGroups: KEY_GROUPS, codec: v8Codec, subtask: 0, subtasks: 1 };
    lmdbState({ directory }).open(place).opened();
    expect(foreign.filter((name) => existsSync(join(directory, name)))).toEqual(foreign);
  });

  it("needs the option directory, and at most 65,536 key groups", () => {
    expect(() => lmdbState({ path: directory } as never)).toThrow('unknown option "path"');
    expect(() => lmdbState(directory as never)).toThrow("valid options: directory");
    const place = { keyGroups: 65_537, codec: v8Codec, subtask: 0, subtasks: 1 };
    expect(() => lmdbState({ directory }).open(place).rowsOf("sum")).toThrow("at most 65536");
  });

  it.each([0, 1.5, Number.NaN, -1])("rejects a maxRowsInMemory of %d", (maxRowsInMemory) => {
    expect(() => lmdbState({ directory, maxRowsInMemory })).toThrow(
      expect.objectContaining({ code: "invalid-option" }),
    );
  });
});
