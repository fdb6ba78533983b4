import { gzipSync } from "node:zlib";
import type { Clock } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { append } from "../connectors/files/reading.ts";

export const ROTATIONS = ["numbered", "dated", "dated inside", "compressed", "other"] as const;
export type Rotation = (typeof ROTATIONS)[number];

/** A writer that delivers a text to `/in/app.log`, in pieces and across rotations. */
export class Log {
  readonly disk: MemoryFileSystem;
  /** Whether the writer completes a half-written line while the source waits for it. */
  isPrompt = true;
  /** Whether the source has waited for a half-written line in vain. */
  hasStalled = false;
  #unwritten: string;
  #content = "";
  /** Whether a finished run has read a line of the current file, and so can recognize it. */
  #isKnown = false;
  #rotations = 0;
  #nowMs = 0;

  /** Time passes only while the source waits. */
  readonly clock: Clock = {
    now: () => this.#nowMs,
    wallTime: () => this.#nowMs,
    setTimer: (delayMs, callback) => {
      this.#nowMs += delayMs;
      this.hasStalled ||= !this.isPrompt;
      void (this.isPrompt ? this.completeLine() : Promise.resolve()).then(callback);
      return { cancel() {} };
    },
  };

  private constructor(disk: MemoryFileSystem, text: string) {
    this.disk = disk;
    this.#unwritten = text;
  }

  static async create(text: string): Promise<Log> {
    const log = new Log(new MemoryFileSystem(), text);
    await log.disk.makeDirectory("/in");
    await log.write(0);
    return log;
  }

  async write(characters: number): Promise<void> {
    const piece = this.#unwritten.slice(0, characters);
    this.#unwritten = this.#unwritten.slice(piece.length);
    this.#content += piece;
    await append(this.disk, "app.log", piece);
  }

  async completeLine(): Promise<void> {
    if (this.#content === "" || this.#content.endsWith("\n")) return;
    await this.write(this.#unwritten.indexOf("\n") + 1);
  }

  wasRead(): void {
    this.#isKnown = this.#content.includes("\n");
  }

  async rotate(form: Rotation): Promise<void> {
    if (this.#content === "" || (form === "other" && !this.#isKnown)) return;
    await this.completeLine();
    const number = ++this.#rotations;
    const date = `2026-03-${String(number).padStart(2, "0")}`;
    const name = {
      numbered: `app.log.${number}`,
      dated: `app.log.${date}`,
      "dated inside": `app-${date}.log`,
      compressed: `app.log.${date}.gz`,
      other: `saved-${"x".repeat(number)}.txt`,
    }[form];
    if (form === "compressed") {
      await append(this.disk, name, gzipSync(this.#content));
      await this.disk.remove("/in/app.log");
    } else await this.disk.rename("/in/app.log", `/in/${name}`);
    this.#content = "";
    this.#isKnown = false;
    await this.write(0);
  }
}
