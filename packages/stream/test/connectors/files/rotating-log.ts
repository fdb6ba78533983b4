import { gzipSync } from "node:zlib";
import { integerBetween, pick, type Random } from "@quorate/runtime";
import type { SimulatedDisk } from "./simulated-disk.ts";

const day = (count: number): string => new Date(1.78e12 + count * 864e5).toISOString().slice(0, 10);
const digits = (count: number): string => day(count).replaceAll("-", "");

/** The name of a rotated file, by its log's stem and the number of its rotation or its age. */
type Naming = (stem: string, count: number, age: number) => string;

const NAMES = {
  numbered: (stem, _, age) => `${stem}.log.${age}`,
  "numbered inside": (stem, _, age) => `${stem}.${age}.log`,
  dateext: (stem, count) => `${stem}.log-${digits(count)}`,
  hourly: (stem, count) => `${stem}.log-${digits(count)}13`,
  kubernetes: (stem, count) => `${stem}.log.${digits(count)}-120000`,
  lumberjack: (stem, count) => `${stem}-${day(count)}T12-00-00.000.log`,
  pm2: (stem, count) => `${stem}__${day(count)}_00-00-00.log`,
  "rotating-file-stream": (stem, count) => `${digits(count)}-0000-01-${stem}.log`,
} satisfies Record<string, Naming>;

/** Generates names that no rule relates to their log, such as `app-bJan.log` and `x.app.old`. */
function arbitraryNaming(random: Random): Naming {
  const word = (): string => pick(random, ["", "", ".", "-", "_", " ", "x", "Jan", ".old", "01"]);
  const [first, second, third] = [word().replace(/^[._]/, ""), word(), word()];
  const extension = pick(random, ["", ".log", ".txt", ".old"]);
  const isStemFirst = pick(random, [true, false]);
  return (stem, count) => {
    const label = count
      .toString(26)
      .replaceAll(/./g, (digit) => String.fromCharCode(65 + parseInt(digit, 26)));
    const [left, right] = isStemFirst ? [stem, label] : [label, stem];
    return first + left + second + right + third + extension;
  };
}

const BANNERS = ["", "", "started\n", `${"a long header,".repeat(8)}\n`];

interface Rotated {
  name: string;
  readonly count: number;
  /** Whether a run has ended since its last line was written. */
  isRead: boolean;
  /** A file with only a banner looks like a copy of its log, so a run may leave it for later. */
  readonly isOnlyBanner: boolean;
}

/** A writer of numbered lines, and a rotator with generated habits. */
export class RotatingLog {
  readonly name: string;
  readonly habits;
  /** The complete lines so far, without banners. */
  readonly written: string[] = [];
  readonly #disk: SimulatedDisk;
  readonly #random: Random;
  readonly #stem: string;
  readonly #naming: Naming;
  readonly #hasBackups: boolean;
  readonly #rotated: Rotated[] = [];
  /** The remaining steps of a rotation. The reader may run between any two. */
  #steps: (() => void)[] = [];
  #unflushed = "";
  #lines = 0;
  #readLines = 0;
  #rotations = 0;
  /** Whether a run has read a line of the current file, and so knows its content. */
  #isKnown = false;
  #hasLines = false;
  #wasSeen = false;
  #isUntraceable = false;
  /** Whether the last run has read the current file to a line end. */
  #wasWhole = false;
  /** Whether the source has seen the current file grow after that. */
  #hasGrown = false;
  #wasCut = false;
  /** What has happened since the last complete run. See `#hidesLines`. */
  readonly #unseen = new Set<"deletion" | "file">();

  constructor(disk: SimulatedDisk, random: Random, stem: string, hasBackups: boolean) {
    this.#hasBackups = hasBackups;
    this.#disk = disk;
    this.#random = random;
    this.#stem = stem;
    this.name = `${stem}.log`;
    const isArbitrary = pick(random, [true, false, false]);
    this.#naming = isArbitrary ? arbitraryNaming(random) : pick(random, Object.values(NAMES));
    const method = pick(random, ["rename", "rename", "copy", "compress", "drop"]);
    this.habits = {
      isArbitrary,
      firstName: this.#naming(stem, 1, 1),
      method,
      directory: pick(random, ["", "", "old/"]),
      compresses: pick(random, [true, false]),
      banner: pick(random, BANNERS),
      /** Whether the writer continues at its old offset after a truncation. */
      isSparse: method === "copy" && pick(random, [true, false, false]),
      /** Whether every line has the same text. */
      repeats: method === "rename" && !isArbitrary && pick(random, [true, false, false]),
      padding: ".".repeat(pick(random, [0, 0, 1_500])),
    };
  }

  get isRotating(): boolean {
    return this.#steps.length > 0;
  }

  /** Whether a log that no run has seen is being rotated. Its files wait until it exists again. */
  get isHidden(): boolean {
    return this.isRotating && this.#isUntraceable && !this.#disk.has(this.name);
  }

  step(): void {
    if (this.isRotating) return this.#steps.shift()!();
    const action = pick(this.#random, ["write", "write", "half", "rotate", "rotate", "tidy"]);
    if (action === "tidy" && this.#hasBackups && this.#isKnown && this.#disk.has(this.name))
      this.#disk.write(`backup/${this.name}.${this.#lines}`, this.#disk.bytesOf(this.name));
    if (action === "write" || action === "half") this.#write(action === "half");
    else if (action === "rotate") this.#rotate();
    else this.#tidy();
  }

  /** Completes the rotation and the line that are in progress. */
  finish(): void {
    while (this.isRotating) this.step();
    this.#flush();
  }

  /** Records that all complete lines have been committed. */
  wasRead(): void {
    if (this.isRotating) return;
    this.#hasGrown ||= this.#wasWhole && this.written.length > this.#readLines;
    this.#isKnown = this.#hasLines;
    this.#wasWhole = this.#isKnown && this.#unflushed === "";
    this.#wasSeen = this.#disk.has(this.name);
    this.#readLines = this.written.length;
    this.#unseen.clear();
    for (const file of this.#rotated) file.isRead = !file.isOnlyBanner;
  }

  /** Whether the positions of 0.3.0 suffice. They record no cut line, no deleted log, and not all archives. */
  get canUpgrade(): boolean {
    const hasOnlyBackups = this.#hasBackups && !this.#disk.has(this.name);
    return !this.isRotating && !this.#wasCut && !this.habits.repeats && !hasOnlyBackups;
  }

  /** Records that the positions no longer show which files have grown. */
  wasUpgraded(): void {
    this.#hasGrown = this.#wasWhole = false;
  }

  get #line(): string {
    const { repeats, padding } = this.habits;
    return `line ${repeats ? 0 : this.#lines} of ${this.#stem}${padding}`;
  }

  /**
   * With identical lines, an unseen file that takes the name of a deleted, uncompressed one starts
   * with all of its text. That is also how a mirror updates a file, so the repeated text is lost.
   */
  #hidesLines(change: "deletion" | "file"): boolean {
    const isShifted = this.#nameOf(1, 1) !== this.#nameOf(1, 2);
    const other = change === "file" ? "deletion" : "file";
    if (this.habits.repeats && isShifted && this.#unseen.has(other)) return true;
    this.#unseen.add(change);
    return false;
  }

  #truncate(): void {
    const { isSparse, banner } = this.habits;
    const hole = isSparse ? "\0".repeat(this.#disk.bytesOf(this.name).length) : "";
    this.#disk.write(this.name, hole + banner);
  }

  #write(isHalf: boolean): void {
    this.#flush();
    if (!this.#disk.has(this.name)) this.#disk.write(this.name, this.habits.banner);
    this.#lines++;
    const line = this.#line;
    const cut = integerBetween(this.#random, 1, line.length);
    this.#disk.append(this.name, line.slice(0, cut));
    this.#unflushed = `${line.slice(cut)}\n`;
    if (!isHalf) this.#flush();
  }

  #flush(): void {
    if (this.#unflushed === "") return;
    this.#disk.append(this.name, this.#unflushed);
    this.written.push(this.#line);
    this.#unflushed = "";
    this.#hasLines = true;
  }

  #nameOf(count: number, age: number): string {
    return this.habits.directory + this.#naming(this.#stem, count, age);
  }

  #rotate(): void {
    const disk = this.#disk;
    const { isArbitrary, method, banner } = this.habits;
    if (!disk.has(this.name)) return;
    // A selected copy of a log that no run has seen is a second file with equal content.
    if (method !== "rename" && !this.#wasSeen) return;
    // The unread rest of a deleted file is lost, and so is an unknown file under an unrelated name.
    if (method === "drop" && (!this.#isKnown || this.#lines > this.#readLines)) return;
    if (isArbitrary && !this.#isKnown) return;
    if (!this.#wasSeen && this.#hidesLines("file")) return;
    // A log can be truncated inside a line, which is then left out. A run must have seen the log.
    const isCut = method === "copy" && banner === "" && this.#isKnown && this.#unflushed.length > 1;
    const rest = isCut ? this.#unflushed : "";
    if (isCut) this.#unflushed = "";
    this.#wasCut ||= isCut;
    this.#flush();
    const count = ++this.#rotations;
    const shifts = this.#rotated.map((file) => () => {
      const suffix = file.name.endsWith(".gz") ? ".gz" : "";
      const name = this.#nameOf(file.count, count - file.count + 1) + suffix;
      if (name !== file.name) disk.rename(file.name, name);
      file.name = name;
    });
    const file = {
      name: this.#nameOf(count, 1),
      count,
      isRead: false,
      isOnlyBanner: banner !== "" && !this.#hasLines,
    };
    const steps = {
      rename: [() => disk.rename(this.name, file.name)],
      copy: [...this.#copying(this.name, file.name), () => this.#truncate()],
      compress: [...this.#copying(this.name, `${file.name}.gz`), () => disk.remove(this.name)],
      drop: [() => disk.remove(this.name)],
    }[method]!;
    if (method === "compress") file.name += ".gz";
    if (method !== "drop") this.#rotated.push(file);
    this.#isUntraceable = !this.#isKnown;
    if (isCut) steps.push(() => disk.append(this.name, rest));
    else if (method !== "copy" && (this.#isUntraceable || pick(this.#random, [true, false])))
      steps.push(() => disk.write(this.name, banner));
    this.#steps = [...shifts, ...steps];
    // Until the truncation, a copy under an unrelated name looks like a second finished file.
    if (isArbitrary && method !== "rename" && !this.#hasGrown) while (this.isRotating) this.step();
    this.#isKnown = this.#hasLines = this.#wasWhole = this.#hasGrown = false;
    this.#wasSeen &&= method === "copy";
  }

  /** Deletes the oldest file if it has been read, or compresses one. */
  #tidy(): void {
    const [oldest] = this.#rotated;
    const plain = this.#rotated.find(({ name }) => !name.endsWith(".gz"));
    if (plain && this.habits.compresses) {
      const { name } = plain;
      plain.name += ".gz";
      // Only their times show the order of cut files, and tell a repetition from a copy.
      const keepsTime = this.habits.method === "copy" || this.habits.repeats;
      const finish = (): void => {
        if (keepsTime) this.#disk.copyTime(name, plain.name);
        this.#disk.remove(name);
      };
      this.#steps = [...this.#copying(name, plain.name), finish];
    } else if (oldest?.isRead && (oldest !== plain || !this.#hidesLines("deletion")))
      this.#disk.remove(this.#rotated.shift()!.name);
  }

  /** Returns the steps that create an empty file, write half of the copy, and complete it. */
  #copying(from: string, to: string): (() => void)[] {
    return [0, 0.5, 1].map((share) => () => {
      const text = this.#disk.bytesOf(from);
      const bytes = to.endsWith(".gz") ? gzipSync(text) : text;
      this.#disk.write(to, bytes.subarray(0, Math.floor(share * bytes.length)));
    });
  }
}
