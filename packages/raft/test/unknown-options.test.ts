import { startMember } from "@quorate/replication/member";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { afterAll, expect, it } from "vitest";
import {
  connect,
  createRaftNode,
  openBackup,
  raftConsensus,
  RaftHost,
  recoverRaft,
  recoverRaftHost,
  replicate,
  replicateInMemory,
  subscribe,
  WalStorage,
} from "../src/index.ts";

const typo = { typo: true };
const machine = { apply: () => [], async *snapshot() {}, async restore() {} };
const definition = {
  state: {},
  actions: {},
  queries: {},
  events: {},
  version: 1,
  migrate: (state) => state,
  setUpTimers() {},
};
const fileSystem = new MemoryFileSystem();
const network = createMemoryNetwork();
const createTransport = (name = "client") => network.transport(name);
const directory = "/data";
const owner = { directory, nodeId: "a" };
const voters = ["a"];
const transport = createTransport("a");
await transport.start();
const log = createRaftNode({ directory, voters }, { transport, machine });
const host = await RaftHost.open({ directory: "/host" }, { transport, fileSystem });
const node = await replicate(
  { ...definition, directory, listen: "node:1", serveClients: true },
  { fileSystem, createTransport },
);
const client = await connect({ ...definition, nodes: "node:1" }, { createTransport });
/** Its peer never starts, so its log keeps waiting. */
const member = await startMember(
  { directory: "/member", listen: "b:1", peers: ["b:1", "c:1"] },
  { consensus: raftConsensus, machine, fileSystem, createTransport },
);
afterAll(async () => {
  for (const running of [member, client, node, host, transport]) await running.stop();
});

it("openBackup accepts every key of a definition", async () => {
  await node.backup("/backup");
  expect(await openBackup("/backup", { ...definition, fileSystem })).toMatchObject({ version: 1 });
});

it.each<[string, () => unknown]>([
  ["createRaftNode", () => createRaftNode({ directory, voters, ...typo }, { transport, machine })],
  [
    "its dependencies",
    () => createRaftNode({ directory, voters }, { transport, machine, ...typo }),
  ],
  ["WalStorage", () => new WalStorage({ ...owner, voters, ...typo })],
  ["propose", () => log.propose(new Uint8Array(), typo)],
  ["openSession", () => log.openSession(typo)],
  ["a log's read", () => log.read(() => {}, typo)],
  ["reconfigure", () => log.reconfigure({ add: "b" }, typo)],
  ["a waiting member's reconfigure", () => member.log.reconfigure({ add: "d:1" }, typo)],
  ["RaftHost.open", () => RaftHost.open({ directory, ...typo }, { transport, fileSystem })],
  ["createNode", () => host.createNode({ group: "g", voters, ...typo }, machine)],
  ["recoverRaft", () => recoverRaft({ ...owner, ...typo }, { fileSystem })],
  ["recoverRaftHost", () => recoverRaftHost({ ...owner, ...typo }, { fileSystem })],
  ["replicate", () => replicate({ ...definition, directory, ...typo }, { fileSystem })],
  ["log", () => replicate({ ...definition, directory, log: typo }, { fileSystem })],
  ["replicateInMemory", () => replicateInMemory({ ...definition, ...typo })],
  ["read", () => node.read(() => {}, typo)],
  ["ready", () => node.ready(typo)],
  ["leave", () => node.leave(typo)],
  ["remove", () => node.remove("b:1", typo)],
  ["timers.list", () => node.timers.list(typo)],
  ["onChange", () => node.onChange(() => {}, typo)],
  ["a client's onChange", () => client.onChange(() => {}, typo)],
  ["subscribe", () => subscribe(client, "topic", () => {}, typo)],
  [
    "serveClients",
    () => replicate({ ...definition, directory, serveClients: typo }, { fileSystem }),
  ],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
