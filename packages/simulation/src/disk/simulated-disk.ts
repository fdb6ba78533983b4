import { crc32 } from "node:zlib";
import { FileSystemError, integerBetween, pick, type Random } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import {
  type DiskFile,
  Names,
  type OutcomeRule,
  SECTOR_BYTES,
  sectorsOf,
  type Write,
} from "@quorate/runtime/testing/internal";
import type { Trace } from "../trace/trace.ts";
import { validate } from "../validation.ts";
import type { Scheduler } from "../world/scheduler.ts";
import { checkedDiskOptions, type DiskOptions } from "./disk-options.ts";
import type { FaultAtlas } from "./fault-atlas.ts";

/** Each outcome is equally likely, but one byte cannot tear. Recorded seeds depend on this rule. */
const outcomeOf: OutcomeRule = (roll, change) => {
  if (roll < 1 / 3) return "vanished";
  const canTear = change.kind === "write" && change.bytes.length > 1;
  return roll < 2 / 3 || !canTear ? "survived" : "torn";
};

/** One node's disk. It outlives the node's process and tracks which data is durable. */
export class SimulatedDisk {
  /** The name of the node that owns this disk. */
  readonly node: string;
  /** @internal */
  readonly scheduler: Scheduler;
  /** @internal */
  readonly trace: Trace;
  readonly #random: Random;
  readonly #atlas: FaultAtlas;
  #options: Required<DiskOptions>;
  #names = new Names();
  #isFull = false;

  /** @internal */
  constructor(
    node: string,
    options: DiskOptions,
    parts: {
      readonly scheduler: Scheduler;
      readonly random: Random;
      readonly trace: Trace;
      readonly atlas: FaultAtlas;
    },
  ) {
    this.node = node;
    this.#options = checkedDiskOptions(options);
    this.scheduler = parts.scheduler;
    this.#random = parts.random;
    this.trace = parts.trace;
    this.#atlas = parts.atlas;
  }

  /** @internal */
  get names(): Names {
    return this.#names;
  }

  /** Replaces the disk's latency and fault rates. Omitted options return to their defaults. */
  setFaults(options: DiskOptions): void {
    this.#options = checkedDiskOptions(options);
  }

  /**
   * Makes the disk full, or frees it. While it is full, writes and new files fail with `no-space`.
   */
  fill(isFull: boolean): void {
    validate.argument("the argument of fill()", isFull, is.boolean);
    this.#isFull = isFull;
    this.trace.record(this.node, isFull ? "disk full" : "disk has space", "");
    if (isFull) this.trace.count("disk full");
  }

  /**
   * Flips one random bit in a non-empty file whose path `among` accepts. Returns false and does
   * nothing if there is no such file or `damagedNodes` does not allow it.
   */
  rot(among: (path: string) => boolean = () => true): boolean {
    validate.argument("the argument of rot()", among, is.function);
    const files = this.#names.all().filter(([path, file]) => among(path) && file.size > 0);
    if (files.length === 0 || !this.#atlas.mayDamage(this.node)) return false;
    const [path, file] = pick(this.#random, files);
    const position = integerBetween(this.#random, 0, file.size - 1);
    file.flipBit(position, integerBetween(this.#random, 0, 7));
    this.trace.record(this.node, "bit rot", path, position);
    this.trace.count("bit rot");
    return true;
  }

  /** Erases the disk. Returns false and does nothing if `damagedNodes` does not allow it. */
  wipe(): boolean {
    if (!this.#atlas.mayDamage(this.node)) return false;
    this.#names = new Names();
    this.trace.record(this.node, "disk wiped", "");
    this.trace.count("disk wiped");
    return true;
  }

  /**
   * Models the death of the process. The operating system retains completed writes.
   *
   * @internal
   */
  killProgram(): void {
    for (const [, file] of this.#names.all()) file.kill(this.#random);
  }

  /**
   * Models a power loss: unsynced changes survive, vanish or tear.
   *
   * @internal
   */
  losePower(): void {
    const random = this.#options.atPowerLoss === "random" ? this.#random : undefined;
    for (const [path, file] of this.#names.crash(random)) {
      const { survived, vanished, torn } = file.crash(random, outcomeOf);
      if (survived + vanished + torn === 0) continue;
      this.trace.record(this.node, "crashed writes", path, survived, torn);
      this.trace.count("pending write survived", survived);
      this.trace.count("pending write vanished", vanished);
      this.trace.count("pending write torn", torn);
    }
  }

  /**
   * Picks the duration of the next operation.
   *
   * @internal
   */
  drawLatencyMs(): number {
    const { latencyMs, slowMs, slowProbability } = this.#options;
    if (!this.#happens(slowProbability)) {
      return latencyMs.min + (latencyMs.max - latencyMs.min) * this.#random.next();
    }
    this.trace.count("disk slow");
    return slowMs;
  }

  /**
   * May inject a read error.
   *
   * @internal
   */
  failRead(path: string): void {
    this.#fail(this.#options.readErrorProbability, "read", path);
  }

  /**
   * May inject a sync error, after which the unsynced changes never become durable.
   *
   * @internal
   */
  failSync(path: string, file: DiskFile | undefined): void {
    if (!this.#happens(this.#options.syncErrorProbability)) return;
    file?.dropPending();
    this.#failNow("sync", path);
  }

  /**
   * May inject a write error, after writing some of the sectors.
   *
   * @internal
   */
  failWrite(path: string, file: DiskFile, change: Write): void {
    if (!this.#happens(this.#options.writeErrorProbability)) return;
    file.abandon(change);
    for (const sector of sectorsOf(change)) if (this.#random.next() < 0.5) file.apply(sector);
    this.#failNow("write", path);
  }

  /**
   * Throws `no-space` unless `bytes` more bytes fit.
   *
   * @internal
   */
  requireSpace(path: string, bytes: number): void {
    const { capacityBytes } = this.#options;
    const isFull = this.#isFull || this.#usedBytes(capacityBytes) + bytes > capacityBytes;
    if (!isFull) return;
    this.trace.record(this.node, "no space", path, bytes);
    this.trace.count("write without space");
    throw new FileSystemError("no-space", path, `ENOSPC: no space left for ${path}`);
  }

  /**
   * May misdirect a write. Returns the wrong position, or `undefined` for a normal write.
   *
   * @internal
   */
  misdirected({ position, bytes }: Write, file: DiskFile, path: string): number | undefined {
    if (!this.#happens(this.#options.misdirectProbability)) return undefined;
    const sectors = Math.floor((file.size - bytes.length) / SECTOR_BYTES);
    if (sectors <= 0 || !this.#atlas.mayDamage(this.node)) return undefined;
    const elsewhere =
      integerBetween(this.#random, 0, sectors) * SECTOR_BYTES + (position % SECTOR_BYTES);
    this.trace.record(this.node, "misdirected write", path, position, elsewhere);
    this.trace.count("misdirected write");
    return elsewhere;
  }

  /** @internal */
  recordWrite(kind: string, path: string, { position, bytes }: Write): void {
    this.trace.record(this.node, kind, path, position, crc32(bytes));
  }

  #usedBytes(capacityBytes: number): number {
    if (capacityBytes === Infinity) return 0;
    return this.#names.all().reduce((sum, [, file]) => sum + file.usedBytes, 0);
  }

  #happens(probability: number): boolean {
    return probability > 0 && this.#random.next() < probability;
  }

  #fail(probability: number, operation: string, path: string): void {
    if (this.#happens(probability)) this.#failNow(operation, path);
  }

  #failNow(operation: string, path: string): never {
    this.trace.record(this.node, `${operation} failed`, path);
    this.trace.count(`${operation} error`);
    throw new FileSystemError("io-error", path, `EIO: ${operation} of ${path} failed`);
  }
}
