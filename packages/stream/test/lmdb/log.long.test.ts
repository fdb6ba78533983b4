import { mkdtemp, mkdtempDisposable, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Change,
  changesOf,
  lastOwn,
  layersOf,
  rowsByOperator,
} from "../../src/core/state/changelog.ts";
import { keyedLayer } from "../../src/core/state/keyed-layers.ts";
import type { OperatorLayer, RowLog } from "../../src/core/state/layer.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { all } from "../core/state/whole-layer.ts";
import { KEY_GROUPS, State } from "./state-incarnation.ts";

/** A changelog as the partition's next owner sees it, read three changes at a time. */
class TestLog implements RowLog {
  readonly position: string;
  /** Whether the file needed only the changes after its position. */
  isFollowed = false;
  readonly #changes: readonly Change[];
  #at = 0;

  constructor(changes: readonly Change[]) {
    this.#changes = [...changes];
    this.position = String(changes.length);
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#changes.length;
  }

  follows(position: string | undefined): boolean {
    this.#at = Number(position ?? 0);
    this.isFollowed = position !== undefined;
    return this.isFollowed;
  }

  async read(): Promise<Uint8Array> {
    const part = this.#changes.slice(this.#at, this.#at + 3);
    this.#at += part.length;
    return rowsByOperator(part, v8Codec).get("op") ?? new Uint8Array(0);
  }
}

interface Put {
  readonly key: string;
  readonly name: string;
  readonly value: number | undefined;
  readonly timerAtMs: number | undefined;
}

const puts: fc.Arbitrary<readonly Put[]> = fc.array(
  fc.record({
    key: fc.constantFrom("a", "b", "c", "d", "e", "f", "g", "h"),
    name: fc.constantFrom("one", "two"),
    value: fc.option(fc.nat(9), { nil: undefined }),
    timerAtMs: fc.option(fc.nat(9), { nil: undefined }),
  }),
  { maxLength: 12 },
);
/** One period in which a machine owns the partition. */
const owner = fc.record({
  machine: fc.nat(1),
  names: fc.constantFrom(["one", "two"], ["one", "two"], ["two", "one"], ["two"]),
  /** The changes before each commit, and the number of merge steps after it. */
  commits: fc.array(fc.tuple(puts, fc.nat(3)), { maxLength: 4 }),
  /** Uncommitted changes before the crash. `isLayerLost` puts them in a layer first. */
  lost: puts,
  isLayerLost: fc.boolean(),
});

/** Uses small pieces, so that the merge takes several steps too. */
function takeLayer({ rows }: State): OperatorLayer {
  const pieces = { rows: 2, atOnceRows: 0 };
  return all(keyedLayer(rows, 1, { keyGroups: KEY_GROUPS, codec: v8Codec, pieces }));
}

function change(state: State, made: readonly Put[]): void {
  for (const { key, name, value, timerAtMs } of made) {
    state.put(key, name, value);
    if (timerAtMs !== undefined) state.timers.set("event", timerAtMs);
  }
}

/** Restores the log into memory, as the reference. */
function expected(log: readonly Change[], names: readonly string[]): State {
  const layers = layersOf(log, v8Codec).flatMap(({ operators }) => operators.get("op") ?? []);
  return new State(layers, { names });
}

function layerOf(log: readonly Change[]): (OperatorLayer & { readonly log: TestLog })[] {
  const own = lastOwn(log, v8Codec)?.get("op");
  return own ? [{ groups: new Map(), own: [own], log: new TestLog(log) }] : [];
}

describe("state on disk that is restored from a changelog", () => {
  it.each([
    ["a whole row", 1],
    ["a split row", Array.from({ length: 9_000 }, (_, at) => at)],
  ])("never gives a dropped value in %s to a later state of that name", async (_, value) => {
    await using directory = await mkdtempDisposable(join(tmpdir(), "quorate-log-"));
    const log: Change[] = [];
    const run = async (machine: string, names: string[], write?: (state: State) => void) => {
      const options = {
        directory: join(directory.path, machine),
        names,
        holds: "entries",
      } as const;
      const state = new State(layerOf(log), options);
      await state.fill();
      write?.(state);
      log.push(...changesOf({ id: 1, operators: new Map([["op", takeLayer(state)]]) }, v8Codec));
      all(state.rows.paged!.kept(String(log.length)));
      const { contents } = state;
      await state.close();
      return contents;
    };
    const both = ["one", "two"];
    for (const machine of ["first", "second"]) {
      await run(machine, both, (state) => {
        for (const key of ["a", "b", "c"]) state.put(key, "one", value);
        state.put("a", "two", 1);
      });
    }
    await run("dropping", ["two"], (state) => state.put("b", "two", 2));
    const kept = ['["a",[["two",1]],[]]', '["b",[["two",2]],[]]'];
    for (const machine of ["first", "first", "second", "new"])
      expect(await run(machine, both), machine).toEqual(kept);
    expect(expected(log, both).contents).toEqual(kept);
  });

  it("matches the log after any sequence of owners, commits and crashes", async () => {
    let followed = 0;
    await fc.assert(
      fc.property(fc.array(owner, { minLength: 1, maxLength: 6 }), async (owners) => {
        const directory = await mkdtemp(join(tmpdir(), "quorate-log-"));
        const log: Change[] = [];
        try {
          for (const { machine, names, commits, lost, isLayerLost } of owners) {
            const layers = layerOf(log);
            const state = new State(layers, { directory: join(directory, String(machine)), names });
            await state.fill();
            if (layers[0]?.log.isFollowed) followed++;
            expect(state.contents).toEqual(expected(log, names).contents);
            for (const [before, pieces] of commits) {
              change(state, before);
              const layer = takeLayer(state);
              log.push(...changesOf({ id: 1, operators: new Map([["op", layer]]) }, v8Codec));
              const settling = state.rows.paged?.kept(String(log.length));
              for (let piece = 0; piece < pieces; piece++) settling?.next();
            }
            expect(state.contents).toEqual(expected(log, names).contents);
            change(state, lost);
            if (isLayerLost) takeLayer(state);
            await state.close();
          }
        } finally {
          await rm(directory, { recursive: true });
        }
      }),
      { numRuns: 40 },
    );
    expect(followed).toBeGreaterThan(0);
  });
});
