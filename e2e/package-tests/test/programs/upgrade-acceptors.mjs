// One node of a register, a Synod and a leaderless store, which runs the commands of its parent.
import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { createSynodNode, majorityQuorums } from "@quorate/paxos";
import { createRegisterNode } from "@quorate/paxos/register";
import { createTcpTransport } from "@quorate/transport/tcp";

const { nodeId, ports, directory } = JSON.parse(process.argv[2]);
const nodes = Object.keys(ports);
const addressOf = (name) => ({ host: "127.0.0.1", port: ports[name] });
const transport = createTcpTransport({
  nodeId,
  clusterId: "upgrade",
  listen: addressOf(nodeId),
  peers: Object.fromEntries(nodes.map((name) => [name, addressOf(name)])),
});
await transport.start();

const failures = [];
const onFailure = ({ code }) => void failures.push(code);
const register = createRegisterNode(
  { members: nodes, directory: `${directory}/register` },
  { transport },
);
const synod = createSynodNode(
  { quorums: majorityQuorums(nodes), directory: `${directory}/synod` },
  { transport },
);
for (const node of [register, synod]) {
  node.onFailure(onFailure);
  await node.start();
}
const store = await startLeaderlessNode(
  { nodes, directory: `${directory}/store`, syncEveryMs: 100, onFailure },
  { transport },
);
const client = createLeaderlessClient({ nodes }, { transport });

const textOf = (bytes) => bytes && Buffer.from(bytes).toString();
const commands = {
  isReady: () => register.status().votes && synod.status().votes && !store.isRecovering,
  failures: () => failures,
  propose: async (value) => textOf(await synod.propose(Buffer.from(value))),
  write: async (key) => [
    (await register.set(key, Buffer.from(key))).kind,
    (await client.put(key, key, { copies: nodes.length })).kind,
  ],
  read: async (key) => [
    textOf((await register.get(key)).result?.value),
    textOf((await client.get(key).catch(() => undefined))?.values[0]),
  ],
};
process.on("message", ({ name, argument }) => {
  void Promise.resolve(commands[name](argument)).then((result) => process.send({ result }));
});
process.on("disconnect", () => process.exit());
process.send({});
