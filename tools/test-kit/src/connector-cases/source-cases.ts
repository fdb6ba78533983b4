import { describe, expect, it } from "vitest";
import {
  type LosableStore,
  PipelineLab,
  prepareLoss,
  recordsOf,
  STORE_LOSSES,
  type StoreLoss,
  type StreamModule,
} from "./pipeline-lab.ts";

/** The input of one test. */
interface SourceStore extends LosableStore {
  /** Returns a source of the store's records. It may be endless. */
  source(): unknown;
  /** Converts a record of the source to the string that was appended. @default String */
  textOf?(record: never): string;
  append(records: readonly string[]): Promise<unknown>;
  /** Does what a refusal advises, except for deleting the checkpoints. */
  startOver?(): Promise<unknown>;
}

interface SourceAdapter {
  /** Creates an empty store. Clean up with `onTestFinished`. */
  create(): Promise<SourceStore>;
  /** Matches the message of every refusal, which must name a remedy. */
  readonly refusal: RegExp;
  /** The reason why a case does not apply to this source. */
  readonly exempt?: Partial<Record<StoreLoss, string>>;
}

const OLD = recordsOf("old", 5);

/**
 * The cases that every resumable source passes: after its store has lost data, it reads every
 * record that was written since, or ends the run.
 *
 * @param name The name of the export, as a literal. A test of the public API searches for it.
 */
export function sourceCases(name: string, stream: StreamModule, adapter: SourceAdapter): void {
  /** Runs until the last of `wanted` has arrived, or the run ends. */
  async function read(lab: PipelineLab, store: SourceStore, wanted: readonly string[]) {
    const records: string[] = [];
    const arrived = Promise.withResolvers<void>();
    const pipeline = stream.createPipeline();
    pipeline
      .from(store.source())
      .named("input")
      .map((record) => {
        records.push(store.textOf?.(record as never) ?? String(record));
        if (records.at(-1) === wanted.at(-1)) arrived.resolve();
        return record;
      })
      .to(new stream.MemorySink(), "output");
    const run = lab.start(pipeline, { checkpoints: lab.checkpoints() });
    await Promise.race([arrived.promise, run.refusal]);
    // Only a stop with a savepoint waits for the end of a snapshot. `refusal` has any error.
    await run.stop(lab.savepoint()).catch(() => {});
    return { records, refusal: await run.refusal };
  }

  describe(`${name} as a resumable source`, () => {
    it("resumes after its checkpoint in the same store", async () => {
      const [lab, store] = [await PipelineLab.create(stream), await adapter.create()];
      for (const records of [OLD, recordsOf("second", 2), recordsOf("third", 8)]) {
        await store.append(records);
        expect(await read(lab, store, records)).toEqual({ records, refusal: undefined });
      }
    });

    for (const loss of STORE_LOSSES) {
      if (adapter.exempt?.[loss]) continue;
      // The store ends before, at and after the old position.
      it.for([2, 3, 5, 8])(
        `skips none of %i new records after its store was ${loss}, or ends the run`,
        async (count) => {
          const [lab, store] = [await PipelineLab.create(stream), await adapter.create()];
          await store.append(OLD.slice(0, 2));
          const lose = await prepareLoss(store, loss);
          await store.append(OLD.slice(2));
          expect(await read(lab, store, OLD)).toEqual({ records: OLD, refusal: undefined });
          await lose();
          const added = recordsOf("recent", count);
          await store.append(added);

          let outcome = await read(lab, store, added);
          if (outcome.refusal) {
            expect(outcome.refusal.message).toMatch(adapter.refusal);
            expect(outcome.records).toEqual([]);
            expect((await read(lab, store, added)).refusal?.message).toMatch(adapter.refusal);
            await store.startOver?.();
            await lab.loseCheckpoints();
            outcome = await read(lab, store, added);
          }
          expect(outcome.refusal).toBeUndefined();
          expect(outcome.records.filter((record) => record.startsWith("recent"))).toEqual(added);
        },
      );
    }
  });
}
