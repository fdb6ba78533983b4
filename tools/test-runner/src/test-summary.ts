import { stripVTControlCharacters } from "node:util";

const TASK_LINE = /^(@quorate\/[\w-]+):(\w+): ?(.*)$/;
const NAME_COLUMNS = 30;

/** Condenses the output of `turbo run test` to one line per package, the failures and the totals. */
export class TestSummary {
  readonly #print: (line: string) => void;
  /** The output of each task, by turbo's task ID: `@quorate/raft#test`. */
  readonly #outputs = new Map<string, string[]>();
  readonly #turboOutput: string[] = [];
  readonly #totals = { passed: 0, failed: 0, skipped: 0 };

  constructor(print: (line: string) => void) {
    this.#print = print;
  }

  /** Takes the next line of turbo's output. */
  add(rawLine: string): void {
    const line = stripVTControlCharacters(rawLine);
    const [, name, task, text = ""] = TASK_LINE.exec(line) ?? [];
    if (name === undefined) {
      if (line.trim() !== "") this.#turboOutput.push(line);
      return;
    }
    const output = this.#outputs.get(`${name}#${task}`) ?? [];
    this.#outputs.set(`${name}#${task}`, output);
    output.push(text);

    const counts = countsIn(text);
    if (counts.length === 0) return;
    for (const [, count, result] of counts) {
      this.#totals[result as "passed" | "failed" | "skipped"] += Number(count);
    }
    const origin = output[0]?.startsWith("cache hit") ? " (cached)" : "";
    this.#print(`${name.padEnd(NAME_COLUMNS)}${counts.map(([all]) => all).join(", ")}${origin}`);
  }

  /** Prints the whole output of each failed task, and then the totals. */
  finish(isSuccess: boolean): void {
    if (!isSuccess) {
      const failures = this.#turboOutput.find((line) => /^\s*Failed:/.test(line));
      for (const task of failures?.match(/@[\w/#-]+/g) ?? []) {
        this.#print([`\n== ${task} failed`, ...(this.#outputs.get(task) ?? [])].join("\n"));
      }
      this.#print(this.#turboOutput.join("\n"));
      // A failed build or a crashed worker fails no single test.
      this.#totals.failed ||= 1;
    }
    const { passed, failed, skipped } = this.#totals;
    this.#print(`${passed} passed, ${failed} failed, ${skipped} skipped`);
  }
}

/** Parses vitest's closing line, `Tests  1 failed | 8 passed (9)`. Other lines have no counts. */
function countsIn(text: string): readonly RegExpExecArray[] {
  return /^ +Tests {2}/.test(text) ? [...text.matchAll(/(\d+) (passed|failed|skipped)/g)] : [];
}
