import assert from "node:assert/strict";
import { keyedLayer } from "../../src/core/state/keyed-layers.ts";
import type { LayerPieces, OperatorLayer } from "../../src/core/state/layer.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { all } from "../core/state/whole-layer.ts";
import { KEY_GROUPS, State } from "./state-incarnation.ts";

export type Call =
  | { readonly kind: "put"; readonly key: string; readonly name: string; readonly value: unknown }
  | { readonly kind: "timer"; readonly key: string; readonly atMs: number }
  | { readonly kind: "fire"; readonly atMs: number }
  /** `pieceRows` may be above or below the number of rows in memory, to vary the pieces. */
  | { readonly kind: "barrier"; readonly pieceRows: number }
  | { readonly kind: "piece" | "kept" };

/** Applies the same calls to state in memory and on disk, and collects the stored layers. */
export class TwoStates {
  readonly #memory: State;
  readonly #disk: State;
  #layers: OperatorLayer[];
  #kept: number;
  #making: { readonly memory: LayerPieces; readonly disk: LayerPieces } | undefined;
  #settling: Generator<undefined, void> | undefined;

  constructor(layers: readonly OperatorLayer[], names: readonly string[], directory: string) {
    this.#layers = [...layers];
    this.#kept = layers.length;
    this.#memory = new State(layers, { names });
    this.#disk = new State(layers, { names, directory });
    this.compare();
  }

  get groupsRead(): number {
    return this.#disk.groupsRead;
  }

  do(made: Call): void {
    const states = [this.#memory, this.#disk];
    if (made.kind === "put") for (const state of states) state.put(made.key, made.name, made.value);
    else if (made.kind === "timer") {
      for (const { rows, timers } of states) {
        rows.select(made.key);
        timers.set("event", made.atMs);
      }
    } else if (made.kind === "fire") {
      const [one, other] = states.map(({ timers }) => {
        const fired: string[] = [];
        timers.fire("event", made.atMs, (timer) => fired.push(`${timer.key} ${timer.timeMs}`));
        return fired;
      });
      assert.deepEqual(other, one);
    } else if (made.kind === "barrier") this.#barrier(made.pieceRows);
    else if (made.kind === "piece") this.#piece();
    else this.#keep();
  }

  compare(): void {
    assert.deepEqual(this.#disk.contents, this.#memory.contents);
    assert.deepEqual(this.#disk.rows.size, this.#memory.rows.size);
    assert.deepEqual(this.#disk.timers.size, this.#memory.timers.size);
    assert.ok(this.#disk.rows.inMemory <= 3);
  }

  async crash(lost: number): Promise<readonly OperatorLayer[]> {
    await this.#disk.close();
    return this.#layers.slice(0, Math.max(0, this.#layers.length - lost));
  }

  #barrier(rows: number): void {
    this.#finish();
    const options = { keyGroups: KEY_GROUPS, codec: v8Codec, pieces: { rows, atOnceRows: 0 } };
    const memory = keyedLayer(this.#memory.rows, 1, options);
    this.#making = { memory, disk: keyedLayer(this.#disk.rows, 1, options) };
    // Like a job, encode the first piece at the barrier, and the rest after pending merges.
    this.#encode();
  }

  #piece(): void {
    if (!this.#settling) this.#encode();
    else if (this.#settling.next().done) this.#settling = undefined;
  }

  #encode(): void {
    const piece = this.#making?.disk.next();
    if (piece?.done) this.#handIn(piece.value);
  }

  #finish(): void {
    if (this.#making) this.#handIn(all(this.#making.disk));
  }

  /** Stores the layer from the disk backend. Both states are restored from it. */
  #handIn(layer: OperatorLayer): void {
    const { groups } = all(this.#making?.memory as LayerPieces);
    assert.ok([...groups.keys()].every((group) => layer.groups.has(group)));
    this.#layers.push(layer);
    this.#making = undefined;
  }

  #keep(): void {
    if (this.#making || this.#kept === this.#layers.length) return;
    this.#kept = this.#layers.length;
    this.#settling = this.#disk.rows.paged?.kept();
  }
}
