import { printable } from "@quorate/runtime/command-line/internal";
import { Console } from "node:console";
import type { Readable, Writable } from "node:stream";

/** Longer lines are truncated, so a process that never writes a newline uses bounded memory. */
export const MAX_LINE_CHARACTERS = 16_384;
/** Lines are dropped, and counted, while the destination has this many bytes buffered. */
export const MAX_BUFFERED_BYTES: number = 1_024 * 1_024;
const TRUNCATED = " [truncated]";

/** Calls `onLine` with each line of `stream`, including a last one without a newline. */
export function readLines(stream: Readable, onLine: (line: string) => void): void {
  let pending = "";
  let isSkipping = false;
  const append = (text: string): void => {
    if (isSkipping) return;
    pending += text;
    if (pending.length <= MAX_LINE_CHARACTERS) return;
    onLine(pending.slice(0, MAX_LINE_CHARACTERS) + TRUNCATED);
    pending = "";
    isSkipping = true;
  };
  const endLine = (): void => {
    if (!isSkipping) onLine(pending.replace(/\r$/, ""));
    pending = "";
    isSkipping = false;
  };
  stream.setEncoding("utf8").on("data", (chunk: string) => {
    for (const [index, text] of chunk.split("\n").entries()) {
      if (index > 0) endLine();
      append(text);
    }
  });
  stream.on("close", () => pending !== "" && endLine());
}

/** Prints lines as `[id] line`, with control characters escaped. */
export class OutputPrinter {
  readonly #destination: Writable;
  /** A console ignores write errors, so a closed pipe does not crash the supervisor. */
  readonly #console: Console;
  readonly #screens = new Set<(write: () => void) => void>();
  #pending: string[] = [];
  #pendingCharacters = 0;
  #dropped = 0;

  constructor(destination: Writable) {
    this.#destination = destination;
    this.#console = new Console({ stdout: destination });
  }

  /** Lines that arrive in the same tick are written together, so a screen is redrawn only once. */
  print(id: string, line: string): void {
    if (this.#destination.writableLength + this.#pendingCharacters > MAX_BUFFERED_BYTES) {
      this.#dropped++;
      return;
    }
    if (this.#pending.length === 0) queueMicrotask(() => this.#flush());
    if (this.#dropped > 0) {
      this.#pending.push(`[supervisor] dropped ${this.#dropped} lines: stderr is read too slowly`);
      this.#dropped = 0;
    }
    const text = printable(`[${id}] ${line}`);
    this.#pending.push(text);
    this.#pendingCharacters += text.length;
  }

  /** See `aroundProcessOutput`. */
  around(screen: (write: () => void) => void): () => void {
    this.#screens.add(screen);
    return () => void this.#screens.delete(screen);
  }

  #flush(): void {
    const text = this.#pending.join("\n");
    this.#pending = [];
    this.#pendingCharacters = 0;
    const write = (): void => this.#console.log("%s", text);
    const screen = [...this.#screens].at(-1);
    if (screen) screen(write);
    else write();
  }
}

let sharedPrinter: OutputPrinter | undefined;

/** The printer for this process's stderr. Stdout stays free for the program's own results. */
export function stderrPrinter(): OutputPrinter {
  return (sharedPrinter ??= new OutputPrinter(process.stderr));
}

/**
 * Lets a program that redraws the terminal keep its screen intact. Whenever supervised processes
 * have output to print, `screen` is called. It must erase the screen, call `write` and redraw.
 *
 * @returns a function that removes `screen`
 */
export function aroundProcessOutput(screen: (write: () => void) => void): () => void {
  return stderrPrinter().around(screen);
}
