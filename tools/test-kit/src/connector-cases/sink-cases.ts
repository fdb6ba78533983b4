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

/** The output of one test. */
interface SinkStore extends LosableStore {
  /** Returns a sink of strings, for a run with this checkpoint store. */
  sink(checkpoints: never): unknown;
  /** Returns the committed records, in any order. */
  output(): Promise<readonly string[]>;
  /** Removes the output as the refusal advises. The case deletes the checkpoints. */
  startOver(refusal: Error): Promise<unknown>;
}

type Loss = StoreLoss | "checkpoints lost" | "checkpoints restored";

interface SinkAdapter {
  /** Creates an empty store. Clean up with `onTestFinished`. */
  create(): Promise<SinkStore>;
  /** Matches the message of every refusal, which must name a remedy. */
  readonly refusal: RegExp;
  /** The reason why a case does not apply to this sink. */
  readonly exempt?: Partial<Record<Loss | "savepoint", string>>;
}

const LOSSES: readonly Loss[] = [...STORE_LOSSES, "checkpoints lost", "checkpoints restored"];
const RECORDS = recordsOf("record", 8);

/** A pipeline that copies a growing input to one store. */
class Copying {
  readonly lab: PipelineLab;
  readonly store: SinkStore;
  readonly #stream: StreamModule;

  constructor(stream: StreamModule, lab: PipelineLab, store: SinkStore) {
    this.#stream = stream;
    this.lab = lab;
    this.store = store;
  }

  /** Starts a run whose input is the first `count` records. */
  start(count: number, options: { checkpoints?: unknown; from?: unknown } = {}) {
    const { checkpoints = this.lab.checkpoints() } = options;
    const pipeline = this.#stream.createPipeline();
    pipeline
      .from(this.#stream.fromArray(RECORDS.slice(0, count)))
      .named("input")
      .to(this.store.sink(checkpoints as never), "output");
    return this.lab.start(pipeline, { ...options, checkpoints });
  }

  async output(): Promise<readonly string[]> {
    return (await this.store.output()).toSorted();
  }

  async prepareLoss(loss: Loss): Promise<() => Promise<unknown>> {
    if (loss === "checkpoints lost") return () => this.lab.loseCheckpoints();
    if (loss === "checkpoints restored") return this.lab.backUpCheckpoints();
    return prepareLoss(this.store, loss);
  }
}

/** Expects a run to succeed, and the store then to have each record of its input once. */
async function expectCopy(
  copying: Copying,
  count: number,
  options?: { from: unknown },
): Promise<void> {
  expect(await copying.start(count, options).refusal).toBeUndefined();
  expect(await copying.output()).toEqual(RECORDS.slice(0, count));
}

/**
 * The cases that every exactly-once sink passes: after its store or its checkpoints have lost data,
 * the output has each record once, or the run ends before it writes.
 *
 * @param name The name of the export, as a literal. A test of the public API searches for it.
 */
export function sinkCases(name: string, stream: StreamModule, adapter: SinkAdapter): void {
  const create = async (): Promise<Copying> =>
    new Copying(stream, await PipelineLab.create(stream), await adapter.create());

  describe(`${name} as an exactly-once sink`, () => {
    rightProgramCases(stream, adapter, create);
    for (const loss of LOSSES) {
      if (adapter.exempt?.[loss]) continue;
      // After a run without records, the last checkpoint lists no transaction.
      it.for([0, 2])(
        `${loss}, after %i runs without records: writes each record once, or ends the run`,
        async (idleRuns) => {
          const copying = await create();
          await expectCopy(copying, 2);
          const lose = await copying.prepareLoss(loss);
          await expectCopy(copying, 4);
          for (let run = 0; run <= idleRuns; run++) await expectCopy(copying, 6);
          await lose();

          const before = await copying.output();
          const refusal = await copying.start(8).refusal;
          if (refusal) {
            expect(refusal.message).toMatch(adapter.refusal);
            expect((await copying.start(8).refusal)?.message).toMatch(adapter.refusal);
            expect(await copying.output()).toEqual(before);
            await copying.store.startOver(refusal);
            await copying.lab.loseCheckpoints();
          } else expect(await copying.output()).toEqual(RECORDS);
          await expectCopy(copying, 8);
        },
      );
    }
  });
}

function rightProgramCases(
  stream: StreamModule,
  adapter: SinkAdapter,
  create: () => Promise<Copying>,
): void {
  it("resumes after runs with and without records", async () => {
    const copying = await create();
    for (const count of [0, 2, 2, 2, 4, 6]) await expectCopy(copying, count);
  });

  it("starts again without checkpoints if it has committed nothing", async () => {
    const copying = await create();
    await expectCopy(copying, 0);
    await copying.lab.loseCheckpoints();
    await expectCopy(copying, 2);
  });

  it("starts again after a crash before its first checkpoint was stored", async () => {
    const copying = await create();
    const checkpoints = copying.lab.checkpoints() as object;
    Object.assign(checkpoints, { save: () => Promise.reject(new Error("the disk is full")) });
    await expect(copying.start(2, { checkpoints }).refusal).rejects.toThrow("the disk is full");
    await expectCopy(copying, 2);
  });

  it("can be run repeatedly without stored checkpoints", async () => {
    const copying = await create();
    for (let run = 0; run < 2; run++) {
      const checkpoints = stream.memoryCheckpoints();
      expect(await copying.start(2, { checkpoints }).refusal).toBeUndefined();
    }
  });

  it.for(adapter.exempt?.savepoint ? [] : ["the same", "another"])(
    "resumes from the savepoint of its last run, in %s checkpoint directory",
    async (directory) => {
      const copying = await create();
      await expectCopy(copying, 2);
      const run = copying.start(4);
      await run.done;
      await run.stop(copying.lab.savepoint());
      if (directory === "another") copying.lab.changeDirectory();
      else await copying.lab.loseCheckpoints();
      for (const count of [6, 8])
        await expectCopy(copying, count, { from: copying.lab.savepoint() });
    },
  );

  it("resumes from checkpoints that were moved to another directory", async () => {
    const copying = await create();
    for (const count of [2, 4]) await expectCopy(copying, count);
    const putBack = await copying.lab.backUpCheckpoints();
    copying.lab.changeDirectory();
    await putBack();
    for (const count of [4, 6, 8]) await expectCopy(copying, count);
  });
}
