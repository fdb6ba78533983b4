import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { clearDeleted, untilDeleted } from "../src/app/deleted-cluster.ts";

const FILES = ["cluster.json", "n1/raft/1.wal", "n1/own.db", "mailer-1/sent.db"];
const SUBSETS = Array.from({ length: 2 ** FILES.length }, (_, bits) => ({
  kept: FILES.filter((_file, index) => bits & (1 << index)),
}));
const nodes = () => [{ id: "n1", onEvent: () => () => {} }];

it.each(SUBSETS)("up stops no intact node, and deletes no file of $kept", async ({ kept }) => {
  const directory = mkdtempSync(join(tmpdir(), "deleted-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "mailer-1"));
  for (const file of kept) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), "data");
  }
  const isDeleted = !kept.includes("cluster.json") && !kept.includes("n1/raft/1.wal");
  expect(await untilDeleted(directory, nodes, Promise.resolve())).toBe(isDeleted);
  const { message } = await clearDeleted(directory, ["n1", "mailer-1"]);
  expect(FILES.filter((file) => existsSync(join(directory, file)))).toEqual(kept);
  expect(message).toContain(kept.length > 0 ? "delete what is left" : "run up again");
});
