import { FieldVectors } from "@quorate/records/internal";
import type { ColumnRows, RecordBatch } from "../input/input.ts";
import type { RecordLocation } from "../mapreduce-error.ts";
import type { InputRecord } from "./input-record.ts";
import { RecordView } from "./record-view.ts";

/**
 * The `InputRecord` for a batch of `rows`. It reads fields from the columns. For anything else,
 * including every error, it converts the batch to JSON lines and passes the call to a `RecordView`.
 */
export class RowView implements InputRecord {
  declare readonly bytes: Uint8Array;
  declare readonly start: number;
  declare readonly end: number;
  /** With getters of its own, each view after a thread's first would be a slow dictionary in V8. */
  static readonly #GETTERS: PropertyDescriptorMap = Object.fromEntries(
    (["bytes", "start", "end"] as const).map((name) => {
      function get(this: RowView): unknown {
        return this.#line()[name];
      }
      return [name, { enumerable: true, get }];
    }),
  );
  readonly #lines: RecordView;
  readonly #vectors = new FieldVectors();
  #batch!: RecordBatch;
  #rows!: ColumnRows;
  #hasLines = false;
  #index = 0;

  constructor(file: string) {
    this.#lines = new RecordView(file);
    // These are own properties, as in a `RecordView`, so that `{ ...record }` has them.
    Object.defineProperties(this, RowView.#GETTERS);
  }

  useBatch(batch: RecordBatch): void {
    this.#batch = batch;
    this.#rows = batch.rows!;
    this.#hasLines = false;
    this.#vectors.use(this.#rows);
  }

  moveTo(index: number): void {
    this.#index = index;
    if (this.#hasLines) this.#lines.moveTo(index);
  }

  get place(): RecordLocation {
    return this.#line().place;
  }

  get exactPlace(): RecordLocation {
    return this.#line().exactPlace;
  }

  text(): string {
    return this.#line().text();
  }

  json(): unknown {
    return (
      this.#rows.object(this.#index, this.#batch.numbers?.largeIntegers) ?? this.#line().json()
    );
  }

  csv(): readonly string[] {
    return this.#line().csv();
  }

  field(name: string): string {
    return this.#vectors.text(name, this.#index) ?? this.#line().field(name);
  }

  number(name: string): number {
    const number = this.#vectors.number(name, this.#index);
    if (!Number.isNaN(number)) return number;
    return (
      this.#rows.number(name, this.#index, this.#batch.numbers?.largeIntegers) ??
      this.#line().number(name)
    );
  }

  #line(): RecordView {
    if (this.#hasLines) return this.#lines;
    const lines = this.#rows.lines();
    this.#lines.useBatch({ ...this.#batch, ...lines, lineOf: (index) => lines.line + index + 1 });
    this.#lines.moveTo(this.#index);
    this.#hasLines = true;
    return this.#lines;
  }
}
