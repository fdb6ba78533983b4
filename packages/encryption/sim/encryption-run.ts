/**
 * Runs on `MemoryFileSystem`, because the simulated world forbids the random bytes that keys and
 * nonces need. Those bytes do not affect the course of a run.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import {
  type File,
  FileSystemError,
  integerBetween,
  pick,
  type Random,
  seededRandom,
} from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import type { TargetOptions, TargetResult } from "@quorate/simulation";
import { HEADER_BYTES, SYNC_MARK_AT } from "../src/file-header.ts";
import { EncryptedFileSystem, type KeyService } from "../src/index.ts";
import { NumberedKeys } from "./numbered-keys.ts";
import { contentOf, diskWith, flipped, PATH, readAll, storedBytes } from "./stored-files.ts";

export const COVERAGE = [
  "unsynced writes lost",
  "failed writes",
  "rotations",
  "interrupted rotations",
  "rotations with a full slot",
  "old headers rejected",
  "corruption detected",
  "truncation detected",
  "interrupted conversions",
  "killed repairs",
] as const;

const INJECTED = "injected fault";
const INCARNATIONS = 12;
/** Each rotation can add a data key that stays in use, and a slot holds about ten. */
const MAX_ROTATIONS = 5;

/** A disk fault in one incarnation of the process. */
interface Fault {
  readonly number: number;
  /** `error` fails one disk operation. `kill` fails that operation and all later ones. */
  readonly kind: "error" | "kill";
  readonly afterOperations: number;
  /** Whether the fault waits for the next sync, where the order of writes matters most. */
  readonly waitsForSync: boolean;
  readonly thenLosesPower: boolean;
  /** If set, the incarnation only makes this many unsynced changes. */
  readonly changes?: number;
}

/** A power loss tears the tail, its repair is killed, and the next write meets another power loss. */
const KILLED_REPAIR: readonly Omit<Fault, "number">[] = [
  { kind: "kill", afterOperations: 40, waitsForSync: true, thenLosesPower: true, changes: 6 },
  { kind: "kill", afterOperations: 0, waitsForSync: true, thenLosesPower: false, changes: 1 },
  { kind: "kill", afterOperations: 40, waitsForSync: true, thenLosesPower: true, changes: 1 },
];
const KILLED_REPAIRS = 4;

export class EncryptionRun {
  readonly #random: Random;
  readonly #keys = new NumberedKeys();
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #faults: Record<string, number> = {};
  readonly #trace: string[] = [];
  #disk = new MemoryFileSystem();
  /** The contents that the open file must have. */
  #content: Buffer = Buffer.alloc(3_000, "plaintext");
  /** The contents that a power loss may leave: the last durable one and all later ones. */
  #survivors: Buffer[] = [this.#content];
  /** Other contents that a reopened file may have, because the last writes failed. */
  #failedContents: Buffer[] = [];
  /** The key slots from before the last rotation. */
  #oldSlots: Buffer | undefined;
  #rotations = 0;
  #operations = 0;
  #isDead = false;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("encryption");
  }

  async run({ only }: TargetOptions): Promise<TargetResult> {
    const plan = Array.from({ length: INCARNATIONS }, (_, number) => this.#planFault(number));
    for (let round = 0; round < KILLED_REPAIRS; round++) {
      for (const fault of KILLED_REPAIR) plan.push({ ...fault, number: plan.length });
    }
    const enabled = plan.filter(({ number }) => only?.includes(number) ?? true);
    let failure: TargetResult["failure"];
    try {
      this.#disk = await diskWith(this.#content);
      for (const fault of plan) await this.#live(enabled.includes(fault) ? fault : undefined);
      await this.#live(undefined);
    } catch (error) {
      const details = error instanceof Error ? `${error.stack}` : "";
      failure = { reason: messageOf(error), details, diagram: this.#trace.slice(-30).join("\n") };
    }
    return {
      ...(failure && { failure }),
      operations: this.#operations,
      faults: this.#faults,
      coverage: this.#coverage,
      events: this.#trace.length,
      simulatedMs: 0,
      traceHash: createHash("sha256").update(this.#trace.join()).digest("hex"),
      plan: enabled.map(({ number, ...fault }) => ({ number, text: JSON.stringify(fault) })),
    };
  }

  #planFault(number: number): Fault {
    return {
      number,
      kind: pick(this.#random, ["error", "kill", "kill"]),
      afterOperations: integerBetween(this.#random, 0, pick(this.#random, [12, 40])),
      waitsForSync: this.#random.next() < 0.5,
      thenLosesPower: this.#random.next() < 0.6,
    };
  }

  /** Runs one incarnation of the process, and checks what it leaves on the disk. */
  async #live(fault: Fault | undefined): Promise<void> {
    this.#inject(fault);
    const files = new EncryptedFileSystem({ keys: this.#keys, fileSystem: this.#disk });
    if (await this.#attempt(() => files.encrypt(PATH)))
      await this.#attempt(() =>
        fault?.changes ? this.#changeOnly(files, fault.changes) : this.#work(files),
      );
    else this.#cover("interrupted conversions");
    this.#inject(undefined);
    this.#oldSlots = undefined;
    if (fault?.thenLosesPower) {
      this.#record("power loss");
      this.#disk.crash(this.#random);
    } else {
      this.#disk.kill();
    }
    await this.#checkSurvivor(fault?.thenLosesPower ?? false);
  }

  #inject(fault: Fault | undefined): void {
    this.#isDead = false;
    let remaining = fault?.afterOperations ?? Infinity;
    let previous = "";
    this.#disk.onOperation = ({ operation, path }) => {
      this.#trace.push(`  ${operation} ${path}`);
      if (fault && remaining-- <= 0 && (operation === "sync" || !fault.waitsForSync)) {
        remaining = Infinity;
        this.#record(fault.kind);
        this.#isDead = fault.kind === "kill";
        if (this.#isDead && previous === "truncate") this.#cover("killed repairs");
      } else if (!this.#isDead) {
        previous = operation;
        return;
      }
      throw new FileSystemError("io-error", path, INJECTED);
    };
  }

  async #changeOnly(files: EncryptedFileSystem, changes: number): Promise<void> {
    const file = await files.open(PATH);
    for (let count = 0; count < changes; count++) await this.#change(file, false);
  }

  async #work(files: EncryptedFileSystem): Promise<void> {
    let file = await files.open(PATH);
    for (let left = integerBetween(this.#random, 1, 12); left > 0 && !this.#isDead; left--) {
      const roll = this.#random.next();
      if (roll < 0.15) await this.#rotate(files);
      else if (roll < 0.35) await this.#sync(file);
      else if (roll < 0.9) await this.#change(file, roll < 0.5);
      else if (roll < 0.93)
        for (let count = 0; count < 70; count++) await this.#change(file, false);
      else {
        await file.close();
        file = await files.open(PATH);
        await this.#reconcile(file);
      }
      this.#operations++;
    }
  }

  /** Writes or truncates. Few sizes are used, so that a new frame can line up with a stale one. */
  async #change(file: File, isDurable: boolean): Promise<void> {
    if (this.#isDead) return;
    const { length } = this.#content;
    const position = pick(this.#random, [length, integerBetween(this.#random, 0, length + 100)]);
    const isTruncation = !isDurable && this.#random.next() < 0.1;
    const size = pick(this.#random, [40, 40, 40, 900]);
    const bytes = Buffer.alloc(size, `${this.#trace.length};`);
    const end = isTruncation ? position : Math.max(length, position + size);
    const next = Buffer.concat([this.#content], end);
    if (!isTruncation) next.set(bytes, position);
    this.#survivors.push(next);
    const method = isDurable ? "writeDurably" : "write";
    this.#trace.push(`${isTruncation ? "truncate" : method} at ${position}`);
    const call = (): Promise<void> =>
      isTruncation ? file.truncate(position) : file[method](bytes, position);
    if (!(await this.#attempt(call))) {
      this.#cover("failed writes");
      this.#failedContents.push(next);
      return this.#reconcile(file);
    }
    this.#content = next;
    this.#failedContents = [];
    if (!isDurable) return;
    await this.#checkDurable();
    await this.#checkOldSlots();
    await this.#checkLostMark();
  }

  async #sync(file: File): Promise<void> {
    this.#trace.push("sync");
    await file.sync();
    await this.#checkDurable();
  }

  async #rotate(files: EncryptedFileSystem): Promise<void> {
    const keys = this.#keys;
    const isRetry = keys.oldest < keys.current;
    if (!isRetry && ++this.#rotations > MAX_ROTATIONS) return;
    const count = isRetry ? 1 : pick(this.#random, [1, 1, 1, 12]);
    for (let done = 0; done < count; done++) {
      if (!isRetry) keys.current++;
      this.#trace.push(`rotate to ${keys.current}`);
      const slots = storedBytes(this.#disk).subarray(0, SYNC_MARK_AT);
      this.#oldSlots = undefined;
      if (!(await this.#attempt(() => files.rotate(PATH)))) {
        return this.#cover("interrupted rotations");
      }
      if (!isRetry) this.#oldSlots = slots;
      keys.oldest = keys.current;
      this.#cover(done < 11 ? "rotations" : "rotations with a full slot");
    }
  }

  /** Finds out whether a failed write took effect. */
  async #reconcile(file: File): Promise<void> {
    const found = await contentOf(file);
    const allowed = [this.#content, ...this.#failedContents];
    assert(
      allowed.some((each) => each.equals(found)),
      "the open file has wrong contents",
    );
    this.#failedContents = allowed;
    this.#content = found;
  }

  /** Everything is durable now, so corruption and truncation of a copy must not go unnoticed. */
  async #checkDurable(): Promise<void> {
    this.#survivors = [this.#content];
    this.#failedContents = [];
    const stored = storedBytes(this.#disk);
    const at =
      stored.length - integerBetween(this.#random, 1, pick(this.#random, [72, stored.length]));
    const afterFlip = await readCopy(flipped(stored, at), this.#keys);
    if (afterFlip === "damaged") this.#cover("corruption detected");
    else assert(this.#content.equals(afterFlip), `a flip at ${at} gave wrong contents`);
    const afterCut = await readCopy(stored.subarray(0, Math.max(at, SYNC_MARK_AT)), this.#keys);
    assert(afterCut === "damaged", `a truncation to ${at} bytes was not detected`);
    this.#cover("truncation detected");
  }

  /** A power loss during the last write could have torn both its frame and the sync mark. */
  async #checkLostMark(): Promise<void> {
    const stored = storedBytes(this.#disk);
    const torn = flipped(stored, stored.length - 1).fill(0, SYNC_MARK_AT, HEADER_BYTES);
    const fileSystem = await diskWith(torn);
    const file = await new EncryptedFileSystem({ keys: this.#keys, fileSystem }).open(PATH);
    await file.sync();
    const afterCut = await readCopy(storedBytes(fileSystem).subarray(0, -1), this.#keys);
    assert(afterCut === "damaged", "a truncation after a repair was not detected");
  }

  async #checkOldSlots(): Promise<void> {
    if (!this.#oldSlots) return;
    const stored = storedBytes(this.#disk);
    stored.set(this.#oldSlots);
    const everyKey = Object.assign(new NumberedKeys(), { current: Infinity });
    const result = await readCopy(stored, everyKey);
    assert(result === "damaged", "an old header opens a write from after the rotation");
    this.#cover("old headers rejected");
  }

  async #checkSurvivor(hasLostPower: boolean): Promise<void> {
    const before = storedBytes(this.#disk);
    const options = { keys: this.#keys, fileSystem: this.#disk, allowPlain: true };
    const found = await readAll(new EncryptedFileSystem(options));
    assert(before.equals(storedBytes(this.#disk)), "reading modified the file");
    const allowed = hasLostPower ? this.#survivors : [this.#content, ...this.#failedContents];
    assert(
      allowed.some((each) => each.equals(found)),
      "the reopened file has wrong contents",
    );
    for (const [, number] of before.toString("latin1").matchAll(/"key-(\d+)"/g)) {
      assert(Number(number) >= this.#keys.oldest, `the file still has a slot for key ${number}`);
    }
    if (!found.equals(this.#content)) this.#cover("unsynced writes lost");
    if (hasLostPower) this.#survivors = [found];
    this.#content = found;
    this.#failedContents = [];
  }

  /** Returns false if `call` fails because of an injected fault. */
  async #attempt(call: () => Promise<unknown>): Promise<boolean> {
    try {
      await call();
      return true;
    } catch (error) {
      if (error instanceof Error && error.message === INJECTED) return false;
      throw error;
    }
  }

  #record(fault: string): void {
    this.#trace.push(fault);
    this.#faults[fault] = (this.#faults[fault] ?? 0) + 1;
  }

  #cover(situation: (typeof COVERAGE)[number]): void {
    this.#coverage[situation] = (this.#coverage[situation] ?? 0) + 1;
  }
}

async function readCopy(stored: Buffer, keys: KeyService): Promise<Buffer | "damaged"> {
  try {
    return await readAll(new EncryptedFileSystem({ keys, fileSystem: await diskWith(stored) }));
  } catch (error) {
    if (error instanceof FileSystemError && error.code === "damaged") return "damaged";
    throw error;
  }
}
