import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { readLayer } from "../../src/checkpoint/read-layers.ts";
import { mergeLayers } from "../../src/checkpoint/merge-keyed.ts";
import { fileCheckpoints, memoryCheckpoints, savepointDirectory } from "../../src/index.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { put, State } from "./keyed-state.ts";

describe("file checkpoints", () => {
  it("skip a corrupt checkpoint only if sinks have not committed it, and otherwise name the file", async () => {
    await fc.assert(
      fc.property(fc.boolean(), fc.nat(), fc.nat(), async (isCommitted, file, at) => {
        const disk = new MemoryFileSystem();
        const store = fileCheckpoints({ directory: "/ck", fileSystem: disk });
        const state = new State();
        let base: number | undefined;
        for (let id = 1; id <= 3; id++) {
          state.put("a", 0, id);
          const transactions = new Map([["sink", [id]]]);
          await store.save({ id, base, layers: [state.layer(id)], transactions });
          base = id;
        }
        if (isCommitted) await store.committing(3);
        const newest = ["checkpoint-000000000003", "layer-000000000003-0"];
        const path = `/ck/${newest[file % 2]}`;
        const { size } = disk.file(path);
        const byte = new Uint8Array(1);
        disk.file(path).read(byte, at % size);
        disk.file(path).write(Uint8Array.of((byte[0] as number) ^ 0x40), at % size);
        const again = fileCheckpoints({ directory: "/ck", fileSystem: disk });
        if (isCommitted) {
          await expect(again.latest()).rejects.toMatchObject({ code: "damaged-checkpoint" });
          await expect(again.latest()).rejects.toThrow(newest[file % 2]);
        } else {
          const latest = await again.latest();
          expect(latest?.id).toBe(2);
          expect(State.of(latest?.layers ?? []).contents).toEqual(['["a",[2,null]]']);
        }
      }),
    );
  });

  it("restore the same state after any consecutive layers are merged", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.array(put, { maxLength: 6 }), { minLength: 2, maxLength: 6 }),
        fc.nat(),
        fc.nat(),
        async (steps, one, other) => {
          const state = new State();
          const layers = steps.map((puts, id) => {
            for (const { key, slot, value } of puts) state.put(key, slot, value);
            return state.layer(id);
          });
          const [from, to] = [one % steps.length, other % steps.length].toSorted((a, b) => a - b);
          const merging = mergeLayers(layers.slice(from, to! + 1), from === 0, v8Codec);
          const between = await readLayer(merging);
          const merged = [...layers.slice(0, from), between, ...layers.slice(to! + 1)];
          expect(State.of(merged).contents).toEqual(state.contents);
        },
      ),
    );
  });

  it("are also merged in memory, so an endless run does not accumulate layers", async () => {
    const store = memoryCheckpoints();
    const state = new State();
    let base: number | undefined;
    for (let id = 1; id <= 100; id++) {
      state.put(`${id % 7}`, 0, id);
      state.put(`${(id + 3) % 7}`, 0, undefined);
      await store.save({ id, base, layers: [state.layer(id)], transactions: new Map() });
      base = id;
      const { layers = [] } = (await store.latest()) ?? {};
      expect(layers.length).toBeLessThanOrEqual(12);
      expect(State.of(layers).contents).toEqual(state.contents);
    }
  });

  it("share layers, so each checkpoint writes only the changes", async () => {
    const disk = new MemoryFileSystem();
    const store = fileCheckpoints({ directory: "/ck", fileSystem: disk });
    const state = new State();
    for (let key = 0; key < 1_000; key++) state.put(`${key}`, 0, key);
    const transactions = new Map();
    const first = await store.save({
      id: 1,
      base: undefined,
      layers: [state.layer(1)],
      transactions,
    });
    state.put("7", 0, 8);
    const second = await store.save({ id: 2, base: 1, layers: [state.layer(2)], transactions });
    expect(second.bytes).toBeLessThan(first.bytes / 10);
    expect((await store.latest())?.layers).toHaveLength(2);
  });
});

describe("savepoints", () => {
  it("are self-contained, and cannot be read when corrupt or missing", async () => {
    const disk = new MemoryFileSystem();
    const state = new State();
    const layers = [1, 2, 3].map((id) => {
      state.put("a", 0, id);
      state.put(`key ${id}`, 1, id);
      if (id === 3) state.put("key 1", 1, undefined);
      return state.layer(id);
    });
    const directory = savepointDirectory("/save", { fileSystem: disk });
    await expect(directory.read()).rejects.toThrow("the savepoint /save/savepoint does not exist");
    await directory.write(layers);
    disk.crash();
    const read = await savepointDirectory("/save", { fileSystem: disk }).read();
    expect(read).toHaveLength(1);
    expect(State.of(read).contents).toEqual(state.contents);
    disk.file("/save/savepoint").write(Uint8Array.of(0xa5), 40);
    await expect(directory.read()).rejects.toThrow("the savepoint /save/savepoint is damaged");
  });
});
