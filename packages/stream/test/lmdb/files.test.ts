import {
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
import { keyedLayer } from "../../src/core/state/keyed-layers.ts";
import type { OperatorLayer } from "../../src/core/state/layer.ts";
import { StreamError } from "../../src/index.ts";
import { lmdbState } from "../../src/lmdb/index.ts";
import { bootId } from "../../src/lmdb/boot.ts";
import { v8Codec } from "../../src/v8-codec.ts";
import { all, wholeLayer } from "../whole-layer.ts";
import { fileOf, KEY_GROUPS, State, type StateOptions } from "./state-life.ts";

const KEYS = Array.from({ length: 40 }, (_, at) => `key ${at}`);

describe("a file of state", () => {
  let folder = "";
  let layers: OperatorLayer[] = [];
  const opened: State[] = [];
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "quorate-files-"));
    layers = [];
  });
  afterEach(async () => {
    for (const state of opened.splice(0)) await state.close();
    await rm(folder, { recursive: true });
  });

  const open = (options: StateOptions = {}, of = layers): State => {
    const state = new State(of, { folder, ...options });
    opened.push(state);
    return state;
  };
  const takeLayer = (state: State): void => void layers.push(wholeLayer(state.rows, 1, KEY_GROUPS));
  const keep = (state: State): void => {
    const settling = state.rows.paged?.kept();
    while (settling?.next().done === false);
  };
  /** Two layers, of which the file is at the second. */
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
    const dir = fileOf(folder, subtask);
    return join(dir, readdirSync(dir).find((name) => name.endsWith(".mdb")) as string);
  };

  it("that is at the newest checkpoint is used as it is: no rows of layers are read", async () => {
    const contents = await filled();
    const again = open();
    expect(again.groupsRead).toBe(0);
    expect(again.contents).toEqual(contents);
    expect(again.rows.inMemory).toBe(0);
    expect(wholeLayer(again.rows, 1, KEY_GROUPS).groups.size).toBe(0);
  });

  it("whose layer was handed in, and then all ended, is at either checkpoint, whichever was kept", async () => {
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

  it("that has a part of the next layer is filled again when that one is damaged", async () => {
    const state = open({ names: ["one"] });
    for (const key of KEYS) state.put(key, "one", 1);
    takeLayer(state);
    keep(state);
    const before = state.contents;
    for (const key of KEYS) state.put(key, "one", 2);
    state.rows.paged?.freeze(2);
    await state.close();
    // As if all were handed in and kept, and it ended between two pieces.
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

  it("that still merges a layer at the next barrier hands in all that changed since", async () => {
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
    expect(open({ folder: undefined }).contents).toEqual(contents);
  });

  it.each<[string, StateOptions]>([
    ["other names", { names: ["two", "one", "three"] }],
    ["more subtasks", { subtask: 0, subtasks: 2 }],
    [
      "another version of a state",
      { migrations: { two: { version: 2, migrate: (n: number) => n } } },
    ],
  ])("of %s is filled from the layers", async (_, options) => {
    const contents = await filled();
    const again = open(options);
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("that was filled is at its checkpoint from then on", async () => {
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

  it("with rows that were migrated: all of them are in the next layer, in their new form", async () => {
    await filled();
    const migrations = { two: { version: 2, migrate: (n: number) => `${n}` } };
    const migrated = open({ migrations });
    takeLayer(migrated);
    const [inMemory, onDisk] = [new State(layers, { migrations }), migrated];
    expect(onDisk.contents).toEqual(inMemory.contents);
    const last = new State(layers.slice(-1), { migrations });
    expect(last.contents).toEqual(inMemory.contents);
  });

  it.each<[string, (path: string) => void]>([
    ["garbage", (path) => writeFileSync(path, Buffer.alloc(20_000, 0xa5))],
    ["nothing", (path) => writeFileSync(path, "")],
    ["half of it", (path) => truncateSync(path, Math.floor(statSync(path).size / 2 / 4096) * 4096)],
  ])("in which there is %s is made anew", async (_, damage) => {
    const contents = await filled();
    damage(file());
    const again = open();
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("written before the machine was started last is not even looked at", async () => {
    const contents = await filled();
    expect(readFileSync(`${file()}-boot`, "utf8")).toBe(bootId() ?? "");
    writeFileSync(`${file()}-boot`, "another");
    // LMDB would end the process at what looks like its own.
    const bytes = readFileSync(file());
    writeFileSync(file(), bytes.fill(0xff, 8192));
    const again = open();
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("with a damaged row says so, and what to do; the next start fills it again", async () => {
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
    // Whoever goes on all the same gets no checkpoint.
    expect(() => wholeLayer(damaged.rows, 1, KEY_GROUPS)).toThrow(StreamError);
    await damaged.close();
    const again = open();
    expect(again.groupsRead).toBeGreaterThan(0);
    expect(again.contents).toEqual(contents);
  });

  it("that another run has opened since is left to that one", async () => {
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

  it("with a state that cannot be encoded fails by the name of its key", () => {
    const state = open({ maxRowsInMemory: 1 });
    state.put("a", "one", () => {});
    const failure = {
      code: "state-failed",
      message: expect.stringContaining("state one of key a "),
    };
    expect(() => state.put("b", "one", 1)).toThrow(expect.objectContaining(failure));
    expect(() => state.put("c", "one", 1)).toThrow(expect.objectContaining(failure));
  });

  it("of an operator or subtask that is no more is removed", async () => {
    const place = { keyGroups: KEY_GROUPS, codec: v8Codec };
    const backend = lmdbState({ folder });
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
    expect(readdirSync(folder).toSorted()).toEqual(["subtask-0", "subtask-1"]);
    expect(
      readdirSync(join(folder, "subtask-0")).filter((name) => name.endsWith(".mdb")),
    ).toHaveLength(1);
    expect(existsSync(file(1))).toBe(true);
  });

  it("is the only kind of file that a start deletes", () => {
    const foreign = ["subtask-notes/plan.txt", "subtask-7/plan.txt", "subtask-0/customers.mdb"];
    for (const name of foreign) {
      mkdirSync(dirname(join(folder, name)));
      writeFileSync(join(folder, name), "mine");
    }
    const place = { keyGroups: KEY_GROUPS, codec: v8Codec, subtask: 0, subtasks: 1 };
    lmdbState({ folder }).open(place).opened();
    expect(foreign.filter((name) => existsSync(join(folder, name)))).toEqual(foreign);
  });

  it("needs the option folder, and at most 65,536 key groups", () => {
    expect(() => lmdbState({ dir: folder } as never)).toThrow('did you mean "folder"?');
    expect(() => lmdbState(folder as never)).toThrow("such as { folder: ... }");
    const place = { keyGroups: 65_537, codec: v8Codec, subtask: 0, subtasks: 1 };
    expect(() => lmdbState({ folder }).open(place).rowsOf("sum")).toThrow("at most 65536");
  });

  it.each([0, 1.5, Number.NaN, -1])("holding %d rows in memory is refused", (maxRowsInMemory) => {
    expect(() => lmdbState({ folder, maxRowsInMemory })).toThrow(
      expect.objectContaining({ code: "invalid-option" }),
    );
  });
});
