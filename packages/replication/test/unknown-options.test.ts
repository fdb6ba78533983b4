import { expect, it } from "vitest";
import { LocalLog } from "../src/index.ts";
import { connect, openBackup } from "../src/replicate/index.ts";

const typo = { typo: true };
const machine = { apply: () => [], async *snapshot() {}, async restore() {} };
const log = new LocalLog(machine);

it.each<[string, () => unknown]>([
  ["LocalLog", () => new LocalLog(machine, typo)],
  ["its dependencies", () => new LocalLog(machine, {}, typo)],
  ["sessions", () => new LocalLog(machine, { sessions: typo })],
  ["propose", () => log.propose(new Uint8Array(), typo)],
  ["openSession", () => log.openSession(typo)],
  ["read", () => log.read(() => {}, typo)],
  [
    "connect",
    () => connect({ nodes: "a:1", ...typo }, { createTransport: () => expect.unreachable() }),
  ],
  ["openBackup", () => openBackup("missing", typo)],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
