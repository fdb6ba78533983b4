import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { textLines } from "@quorate/records";
import type { FilePosition } from "../../../src/connectors/files/file-identity.ts";
import { FilesReader } from "../../../src/connectors/files/files-reader.ts";
import type { Batch } from "../../../src/index.ts";
import { DropFolder } from "./drop-folder.ts";
import { RotatingLog } from "./rotating-log.ts";
import { SimulatedDisk } from "./simulated-disk.ts";

export const SELECTIONS = {
  all: {},
  recursive: { recursive: true },
  extension: { matches: (name: string) => name.endsWith(".log") },
  names: { matches: (name: string) => name === "app.log" || name === "db.log" },
};

const NEWER_FIELDS = (
  "name id version bornAtMs modifiedAtMs isCompressed body isLog hasOpenLine " +
  "isSingleFile hasFoundFiles"
).split(" ");

/** A source on a simulated disk, with the positions and the output of its last checkpoint. */
export class Runs {
  readonly disk = new SimulatedDisk();
  readonly committed: string[] = [];
  readonly #positions = new Map<string, unknown>();
  readonly #options: object;

  constructor(options: object) {
    this.#options = options;
  }

  /** Each subtask's checkpoint is taken after `batches` batches, in the middle of the last one. */
  async run({
    subtasks = 1,
    batches = Infinity,
    hasDurableCheckpoints = true,
    onPoll = undefined as (() => boolean) | undefined,
  }) {
    const positions = new Map(this.#positions);
    for (let subtask = 0; subtask < subtasks; subtask++) {
      const stop = new AbortController();
      this.disk.onWait = () => void (onPoll?.() === false && stop.abort());
      const settings = {
        directory: "/in",
        format: textLines(),
        follow: onPoll !== undefined,
        pollMs: 1_000,
        settledAfterMs: 3_000,
        maxOpenFiles: 2,
        readBytes: 2_048,
        maxRecordBytes: 4_096,
        ...this.#options,
      };
      const place = { id: "in", subtask, subtasks, positions, signal: stop.signal };
      const context = { ...place, hasDurableCheckpoints };
      let left = batches;
      let count = 0;
      for await (const batch of new FilesReader(settings, context, this.disk, this.disk.clock)) {
        this.#commit(batch, --left === 0);
        if (left === 0) break;
        if (++count > 1_000) throw new Error(`the run spins at ${JSON.stringify(batch)}`);
      }
    }
  }

  /** Converts the positions to those of 0.3.0, whose splits had the present names of their files. */
  storeAsRelease(): void {
    const stored = [...this.#positions];
    this.#positions.clear();
    for (const [split, position] of stored.filter(([name]) => !/^\/\d/.test(name))) {
      const { name = split } = Object(position) as FilePosition;
      for (const field of NEWER_FIELDS) Reflect.deleteProperty(Object(position), field);
      this.#positions.set(name, position);
    }
  }

  #commit({ split = "", records, ...batch }: Batch<string>, isCut: boolean): void {
    const count = isCut ? records.length >> 1 : records.length;
    this.committed.push(...records.slice(0, count));
    if (batch.isRemoved) this.#positions.delete(split);
    else {
      const position = count < records.length ? batch.positionBefore!(count) : batch.position;
      this.#positions.set(split, structuredClone(position));
    }
  }
}

/** Rotates two logs between and during runs. */
export async function simulateLogs(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const selection = pick(random, Object.keys(SELECTIONS) as (keyof typeof SELECTIONS)[]);
  const runs = new Runs(SELECTIONS[selection]);
  const { disk } = runs;
  const logs = ["app", "db"].map(
    (stem) => new RotatingLog(disk, random, stem, selection === "names"),
  );
  if (pick(random, [true, false])) disk.link("current.log", "app.log");
  const banners = new Set(logs.map(({ habits }) => habits.banner.trim()).filter(Boolean));
  const step = (): void => pick(random, logs).step();
  const check = (): void => {
    const read = runs.committed.filter((line) => !banners.has(line));
    const written = logs.flatMap((log) => log.written);
    const title = JSON.stringify({ selection, logs: logs.map(({ habits }) => habits) });
    compare(read, written, title.replaceAll(/\.{9,}/g, "..."));
    for (const log of logs) log.wasRead();
  };
  const upgradeRound = integerBetween(random, 0, 36);
  await runs.run({});
  for (let round = 0; round < 12; round++) {
    for (let left = integerBetween(random, 0, 12); left > 0; left--) step();
    disk.pass(pick(random, [0, 30_000]));
    const subtasks = integerBetween(random, 1, 3);
    const kind = pick(random, ["end", "end", "crash", "follow"]);
    if (kind === "end") {
      await runs.run({ subtasks });
      if (!logs.some((log) => log.isHidden)) check();
      if (round === upgradeRound && logs.every((log) => log.canUpgrade)) {
        runs.storeAsRelease();
        for (const log of logs) log.wasUpgraded();
      }
    } else if (kind === "crash") {
      await runs.run({ subtasks, batches: integerBetween(random, 1, 6) });
    } else {
      let polls = integerBetween(random, 1, 8);
      const onPoll = (): boolean => {
        for (let left = integerBetween(random, 0, 4); left > 0; left--) step();
        return --polls > 0;
      };
      // The logs also change between the operations of a scan.
      disk.onOperation = () => void (integerBetween(random, 1, 20) === 1 && step());
      await runs.run({ onPoll, batches: pick(random, [Infinity, integerBetween(random, 1, 20)]) });
      disk.onOperation = () => {};
    }
  }
  for (const log of logs) log.finish();
  await runs.run({});
  check();
}

/** Delivers and removes exports between runs. */
export async function simulateDrops(seed: number): Promise<void> {
  const random = seededRandom(seed);
  const runs = new Runs(pick(random, [{}, { matches: (name: string) => name.includes(".csv") }]));
  const folder = new DropFolder(runs.disk, random);
  for (let round = 0; round < 8; round++) {
    for (let left = integerBetween(random, 0, 5); left > 0; left--) folder.step();
    const subtasks = integerBetween(random, 1, 3);
    if (pick(random, [true, false])) await runs.run({ subtasks, batches: 1 + (round % 5) });
    await runs.run({ subtasks });
    compare(runs.committed, folder.written, "a drop folder");
    folder.wasRead();
  }
}

function compare(read: readonly string[], written: readonly string[], title: string): void {
  const surplus = new Map<string, number>();
  for (const line of read) surplus.set(line, (surplus.get(line) ?? 0) + 1);
  for (const line of written) surplus.set(line, (surplus.get(line) ?? 0) - 1);
  const wrong = [...surplus].filter(([, count]) => count !== 0);
  if (wrong.length === 0) return;
  const lines = wrong.slice(0, 3).map(([line, count]) => `${count} x "${line.slice(0, 20)}"`);
  throw new Error(`a surplus of ${lines.join(", ")} in ${title}`);
}
