/** One node of `onLeader`. */
import { closedLoop } from "@quorate/bench";
import { raftConsensus, replicate } from "@quorate/raft";
import { startMember } from "@quorate/replication/member";
import { Counter } from "../cluster/counter.ts";

interface Node {
  readonly isLeader: () => boolean;
  readonly operation: () => Promise<unknown>;
}

const ENTRIES = 10_000;
const [api, callers, directory = "", listen, ...peers] = process.argv.slice(2);
const options = { directory, listen, peers };

async function withCommands(): Promise<Node> {
  const { log } = await startMember(options, { consensus: raftConsensus, machine: new Counter() });
  const command = new Uint8Array(256).fill(120);
  return {
    isLeader: () => log.status().role === "leader",
    operation: async () => {
      const outcome = await log.propose(command);
      if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
    },
  };
}

async function withActions(): Promise<Node> {
  const node = await replicate({
    ...options,
    state: { counts: new Map(Array.from({ length: ENTRIES }, (_, key) => [key, 0])) },
    actions: {
      increment(state, key: number) {
        const count = state.counts.get(key)! + 1;
        state.counts.set(key, count);
        return count;
      },
    },
  });
  await node.ready({ timeoutMs: 60_000 });
  return {
    isLeader: () => node.status().isLeader,
    operation: () => node.actions.increment(Math.floor(Math.random() * ENTRIES)),
  };
}

const { isLeader, operation } = await (api === "commits" ? withCommands() : withActions());
const work = closedLoop(Number(callers), operation);
process.on("message", (operations: number) => {
  if (isLeader()) void work(operations).then(() => process.send!(true));
  else process.send!(false);
});
process.send!("ready");
