import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import {
  createSynodNode,
  flexibleQuorums,
  majorityQuorums,
  replicate,
  replicateInMemory,
  WalSynodStorage,
} from "../src/index.ts";
import { createPaxosLog, LogWalStorage, recoverPaxosLog } from "../src/log/index.ts";
import { createRegisterNode, LogRegisterStorage } from "../src/register/index.ts";

const typo = { typo: true };
const machine = { apply: () => [], async *snapshot() {}, async restore() {} };
const definition = { state: {}, actions: {} };
const fileSystem = new MemoryFileSystem();
const transport = createMemoryNetwork().transport("a");
const directory = "/data";
const owner = { directory, nodeId: "a" };
const voters = ["a"];
const quorums = majorityQuorums(voters);
const bytes = new Uint8Array(1);
const synod = createSynodNode({ directory, quorums }, { transport });
const register = createRegisterNode({ directory, members: voters }, { transport });

it.each<[string, () => unknown]>([
  ["replicate", () => replicate({ ...definition, directory, ...typo }, { fileSystem })],
  ["replicateInMemory", () => replicateInMemory({ ...definition, ...typo })],
  ["flexibleQuorums", () => flexibleQuorums(voters, { phase1: 1, phase2: 1, ...typo })],
  ["createPaxosLog", () => createPaxosLog({ directory, voters, ...typo }, { transport, machine })],
  [
    "LogWalStorage",
    () => new LogWalStorage({ ...owner, voters, window: 8, bootstrap: true, ...typo }),
  ],
  ["recoverPaxosLog", () => recoverPaxosLog({ ...owner, ...typo }, { fileSystem })],
  ["createSynodNode", () => createSynodNode({ directory, quorums, ...typo }, { transport })],
  ["WalSynodStorage", () => new WalSynodStorage({ ...owner, ...typo })],
  ["propose", () => synod.propose(bytes, typo)],
  ["whenChosen", () => synod.whenChosen(typo)],
  [
    "createRegisterNode",
    () => createRegisterNode({ directory, members: voters, ...typo }, { transport }),
  ],
  ["LogRegisterStorage", () => new LogRegisterStorage({ ...owner, members: voters, ...typo })],
  ["get", () => register.get("key", typo)],
  ["set", () => register.set("key", bytes, typo)],
  ["delete", () => register.delete("key", typo)],
  ["changeMembers", () => register.changeMembers(voters, typo)],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});

it("createPaxosLog passes only its storage's options to the default storage", () => {
  expect(() =>
    createPaxosLog({ directory, voters, heartbeatMs: 50 }, { transport, machine }),
  ).not.toThrow();
});
