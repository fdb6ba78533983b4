import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Ledger } from "@quorate/replication/compliance";
import { startMember } from "@quorate/replication/member";
import { expect, it, onTestFinished } from "vitest";
import { raftConsensus } from "../src/index.ts";

it.skipIf(process.platform === "win32")("only the owner can read a node's files", async () => {
  const directory = await mkdtemp(join(tmpdir(), "file-modes-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const member = await startMember(
    { directory },
    { consensus: raftConsensus, machine: new Ledger() },
  );
  await member.log.propose(Buffer.from("secret"), { forward: true });
  await member.log.takeSnapshot();
  await member.stop();
  const names = await readdir(directory, { recursive: true });
  expect(names.join()).toMatch(/snapshot-/);
  for (const name of names) {
    const status = await stat(join(directory, name));
    expect([name, status.isFile() ? status.mode & 0o077 : 0]).toEqual([name, 0]);
  }
});
