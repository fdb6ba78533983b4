import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { customInput, defineJob, runJob, textFiles, uint, utf8 } from "@quorate/mapreduce";
import { arrow, box, boxHeight, picture, text } from "../svg.ts";

const SPLITS = ["to be or", "not to be"];
const COLUMNS = [90, 310];

export async function wordCount(): Promise<string> {
  const emitted = SPLITS.map((): string[] => []);
  const groups = new Map<string, readonly number[]>();
  const job = defineJob({
    name: "word count",
    input: customInput({
      splits: () => SPLITS.map((line) => ({ file: line, start: 0, end: null })),
      async *read({ file }) {
        yield file;
      },
    }),
    key: utf8,
    value: uint,
    map(line, pairs) {
      for (const word of line.text().split(" ")) {
        emitted[SPLITS.indexOf(line.text())]!.push(word);
        pairs.emit(word, 1);
      }
    },
    reduce(word, counts, write) {
      const values = [...counts];
      groups.set(word, values);
      write(`${word} ${values.reduce((sum, count) => sum + count)}`);
    },
    output: textFiles(),
  });

  const directory = await mkdtemp(join(tmpdir(), "quorate-diagram-"));
  try {
    const output = join(directory, "counts");
    await runJob(job, { output, partitions: 2, scratchDirectory: directory });
    const files = ["part-00000", "part-00001"].map((part) => readFile(join(output, part), "utf8"));
    const parts = (await Promise.all(files)).map((part) => part.trimEnd().split("\n"));
    assert.deepEqual(parts.flat().toSorted(), ["be 2", "not 1", "or 1", "to 2"]);
    return draw(emitted, groups, parts);
  } finally {
    await rm(directory, { recursive: true });
  }
}

function draw(
  emitted: readonly (readonly string[])[],
  groups: ReadonlyMap<string, readonly number[]>,
  parts: readonly (readonly string[])[],
): string {
  const keys = parts.map((lines) => lines.map((line) => line.split(" ")[0]!));
  const grouped = keys.map((words) =>
    words.map((word) => `${word}: ${groups.get(word)!.join(", ")}`),
  );
  const stages = [
    { name: "splits", next: "map", cells: SPLITS.map((line) => [line]) },
    {
      name: "pairs",
      next: "shuffle",
      cells: emitted.map((words) => words.map((word) => `${word}: 1`)),
    },
    { name: "groups", next: "reduce", cells: grouped },
    { name: "files", next: undefined, cells: parts },
  ];
  const shapes: string[] = [];
  let top = 14;
  for (const { name, next, cells } of stages) {
    const contents = cells.map((lines) => lines.join("\n"));
    const bottom = top + Math.max(...contents.map(boxHeight));
    const isShuffle = next === "shuffle";
    const nextTop = bottom + (isShuffle ? 84 : next ? 44 : 14);
    shapes.push(text(200, (top + bottom) / 2, name, "plain"));
    for (const [from, x] of COLUMNS.entries()) {
      shapes.push(
        box(x, top, 130, contents[from]!, name === "splits" || isShuffle ? "blue" : "green"),
      );
      for (const [to, endX] of COLUMNS.entries()) {
        const flows = isShuffle
          ? emitted[from]!.some((word) => keys[to]!.includes(word))
          : from === to;
        const shift = (endX - x) / 8;
        const start = top + boxHeight(contents[from]!) + 3;
        if (next && flows) shapes.push(arrow(x + shift, start, endX - shift, nextTop - 3));
      }
    }
    if (next) shapes.push(text(200, bottom + (isShuffle ? 14 : 22), next, "bold"));
    top = nextTop;
  }
  return picture("A word count with two map tasks and two reduce tasks", top, shapes);
}
