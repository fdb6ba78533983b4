import { expect, it } from "vitest";
import type { FilePosition } from "../../../src/connectors/files/file-identity.ts";
import {
  type KnownFile,
  planFiles,
  type SeenFile,
} from "../../../src/connectors/files/file-plan.ts";

function positionAfter(text: string): FilePosition {
  const head = Buffer.from(text).toString("hex");
  return { at: text.length, head, sum: { bytes: text.length, crc32: 0 }, isEnd: true };
}

/** A split that has read `text` from the file `name`, which was created at time 1. */
function read(name: string, text: string, more: Partial<FilePosition> = {}): KnownFile {
  const position = { ...positionAfter(text), id: name, createdAtMs: 1, ...more };
  return { split: name, name, position };
}

interface Listed extends Partial<SeenFile> {
  readonly name: string;
  readonly text: string;
  /** The name under which this inode was read. Without it, the file is newer than all others. */
  readonly was?: string;
}

interface Case {
  readonly title: string;
  readonly unchanged?: readonly KnownFile[];
  readonly loose?: readonly KnownFile[];
  readonly files: readonly Listed[];
  readonly moving?: readonly string[];
  /** The assignments in order, as `file: split@offset`. A `+` marks one with unread bytes. */
  readonly assigned: readonly string[];
  readonly gone?: readonly string[];
}

/** The facts of an unselected file that is named after `app.log`. */
const ROTATED = { isSelected: false, logs: ["app.log"] };

const CASES: readonly Case[] = [
  {
    title: "a file that has grown continues its position",
    loose: [read("a.csv", "1\n")],
    files: [{ name: "a.csv", text: "1\n2\n", was: "a.csv" }],
    assigned: ["a.csv: a.csv@2+"],
  },
  {
    title: "a renamed log keeps its position, although its successor has the same header",
    loose: [read("app.log", "h\n")],
    files: [
      { name: "app.log", text: "h\n2\n" },
      { name: "other", text: "h\n1\n", was: "app.log", isSelected: false },
    ],
    assigned: ["other: app.log@2+", "app.log: new@0+"],
  },
  {
    title: "a file that starts with two positions continues the longer one",
    loose: [read("app.log", "h\n"), read("app.log.1", "h\n1\n")],
    files: [{ name: "app.log.2.gz", text: "h\n1\n", isCompressed: true, ...ROTATED }],
    assigned: ["app.log.2.gz: app.log.1@4"],
    gone: ["app.log"],
  },
  {
    title: "a rotation that was never seen is announced before the log's position moves",
    loose: [read("app.log", "1\n")],
    files: [
      { name: "app.log", text: "3\n" },
      { name: "app.log.1", text: "2\n", ...ROTATED },
      { name: "app.log.2", text: "1\n", was: "app.log", ...ROTATED },
    ],
    assigned: ["app.log.1: new@0+", "app.log.2: app.log@2", "app.log: new@0+"],
  },
  {
    title: "an archive from before the first run is not read at a rotation",
    loose: [read("app.log", "1\n")],
    files: [
      { name: "app.log.1", text: "1\n", was: "app.log", ...ROTATED },
      { name: "app.log.2", text: "0\n", isArchive: true, ...ROTATED },
    ],
    assigned: ["app.log.1: app.log@2"],
  },
  {
    title: "a split whose file is being moved is not gone",
    loose: [read("a.csv", "1\n"), read("b.csv", "2\n")],
    files: [],
    moving: ["a.csv"],
    assigned: [],
    gone: ["b.csv"],
  },
  {
    title: "a copy is not read while its log has the text",
    loose: [read("app.log", "1\n")],
    files: [
      { name: "app.log", text: "1\n2\n", was: "app.log" },
      { name: "app.log.1", text: "1\n2\n", copyOf: ["app.log"], ...ROTATED },
    ],
    assigned: ["app.log: app.log@2+"],
  },
  {
    title: "a copy is read if the truncated log has been read beyond their common header",
    unchanged: [read("app.log", "h\n2\n")],
    files: [{ name: "old/app.log.1", text: "h\n1\n", ...ROTATED }],
    assigned: ["old/app.log.1: new@0+"],
  },
  {
    title: "an unselected file is not read without a sign of a rotation",
    unchanged: [read("app.log", "2\n")],
    files: [{ name: "app.log.1", text: "1\n", ...ROTATED }],
    assigned: [],
  },
  {
    title: "a backup in a subdirectory is not read if the log is rotated elsewhere",
    loose: [read("app.log", "1\n")],
    files: [
      { name: "a/app.log.1", text: "1\n", ...ROTATED },
      { name: "app.log.1", text: "1\n", ...ROTATED },
    ],
    assigned: ["app.log.1: app.log@2"],
  },
  {
    title: "a log that was empty is read under any new name",
    loose: [read("app.log", "")],
    files: [{ name: "app.old", text: "1\n", was: "app.log", isSelected: false }],
    assigned: ["app.old: new@0+"],
    gone: ["app.log"],
  },
  {
    title: "a new export does not continue a replaced one",
    loose: [read("north.csv", "1\n")],
    files: [
      { name: "north.csv", text: "2\n" },
      { name: "south.csv", text: "1\n3\n" },
      { name: "west.csv.part", text: "1\n4\n", isSelected: false },
    ],
    assigned: ["north.csv: new@0+", "south.csv: new@0+"],
    gone: ["north.csv"],
  },
  {
    title: "a new compressed export does not continue a deleted one",
    loose: [read("2026-05-01.csv", "1\n")],
    files: [{ name: "2026-05-02.csv.gz", text: "1\n2\n", isCompressed: true }],
    assigned: ["2026-05-02.csv.gz: new@0+"],
    gone: ["2026-05-01.csv"],
  },
  {
    title: "a file that has grown like a deleted one keeps its own position",
    loose: [read("a.txt", "1\n"), read("b.txt", "1\n1\n")],
    files: [{ name: "a.txt", text: "1\n1\n1\n", was: "a.txt" }],
    assigned: ["a.txt: a.txt@2+"],
    gone: ["b.txt"],
  },
  {
    title: "a finished file that is put aside needs no split",
    loose: [read("a.csv", "1\n")],
    files: [{ name: "a.csv.done", text: "1\n", was: "a.csv", isSelected: false }],
    assigned: [],
    gone: ["a.csv"],
  },
];

function seen({ text, was, ...facts }: Listed, loose: readonly KnownFile[]): SeenFile {
  const start = { ...positionAfter(text), at: 0, isEnd: false };
  const continued = loose.filter(({ position: { head } }) => head && start.head.startsWith(head));
  return {
    entry: { kind: "file", id: was ?? `new ${facts.name}`, version: "", createdAtMs: was ? 1 : 2 },
    size: text.length,
    isCompressed: false,
    isSelected: true,
    logs: [],
    isArchive: false,
    start,
    continues: continued.map(({ split }) => split),
    endsWithin: new Map(),
    copyOf: [],
    ...facts,
  };
}

it.each(CASES)("$title", ({ unchanged = [], loose = [], files, moving, assigned, gone = [] }) => {
  const plan = planFiles({
    unchanged: new Map(unchanged.map((known) => [known.name, known])),
    loose,
    files: files.map((file) => seen(file, loose)),
    moving: new Set(moving),
  });
  const described = plan.assigned.map(
    ({ file, known, position: { at, isEnd } }) =>
      `${file.name}: ${known?.split ?? "new"}@${at}${isEnd ? "" : "+"}`,
  );
  expect(described).toEqual(assigned);
  expect(plan.gone.map(({ split }) => split)).toEqual(gone);
});
