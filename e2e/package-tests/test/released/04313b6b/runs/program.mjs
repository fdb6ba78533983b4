import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode, RaftHost } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { replicate } from "@quorate/zab";

function machine() {
  const lines = [];
  return {
    lines,
    apply: (entries) =>
      entries.map(({ command }) => Uint8Array.of(lines.push(new TextDecoder().decode(command)))),
    async *snapshot() {
      yield Buffer.from(JSON.stringify(lines));
    },
    async restore(chunks) {
      lines.push(...JSON.parse(Buffer.concat(await Array.fromAsync(chunks))));
    },
  };
}

/** Starts one sole voter of each kind. `add` appends a line to all, and `read` returns theirs. */
export async function startAll(root) {
  const transports = [0, 1, 2].map(() => createMemoryNetwork().transport("a"));
  for (const transport of transports) await transport.start();
  const create = (createNode, name, transport) =>
    createNode({ voters: ["a"], directory: `${root}/${name}` }, { transport, machine: machine() });
  const host = await RaftHost.open({ directory: `${root}/host` }, { transport: transports[2] });
  const logs = [
    create(createRaftNode, "raft", transports[0]),
    create(createPaxosLog, "paxos", transports[1]),
    host.createNode({ group: "lines", voters: ["a"] }, machine()),
  ];
  for (const log of logs) await log.start();
  const network = createMemoryNetwork();
  const zab = await replicate(
    {
      directory: `${root}/zab`,
      listen: "a:1",
      state: { lines: [] },
      actions: { add: (state, line) => state.lines.push(line) },
    },
    { createTransport: (address) => network.transport(address) },
  );
  const read = () =>
    Promise.all([
      ...logs.map(async (log) => (await log.read(({ lines }) => [...lines])).value),
      zab.read(({ lines }) => lines),
    ]);
  // A read waits for the elections.
  await read();
  return {
    read,
    add: (line) =>
      Promise.all([...logs.map((log) => log.propose(Buffer.from(line))), zab.actions.add(line)]),
    async stop() {
      for (const each of [...logs, host, zab, ...transports]) await each.stop();
    },
  };
}
