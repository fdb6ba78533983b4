/** One node of replicate.bench.ts. */
import { createInterface } from "node:readline";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { deserialize, serialize } from "node:v8";
import { raftConsensus, replicate } from "@quorate/raft";
import type { Committed } from "@quorate/replication";
import { startMember } from "@quorate/replication/member";
import { closedLoop } from "../cluster/closed-loop.ts";
import type { Load } from "./replicate.bench.ts";

interface Counters {
  isLeader(): boolean;
  increment(key: number): Promise<unknown>;
}

const [api, size, directory, listen, ...peers] = process.argv.slice(2);
const options = { directory: directory!, listen, peers };
const entries = Number(size);
const counts = new Map(Array.from({ length: entries }, (_, key) => [key, 0]));

async function withActions(): Promise<Counters> {
  const node = await replicate({
    ...options,
    serveClients: api === "clients",
    state: { counts },
    actions: {
      increment(state, key: number) {
        const count = state.counts.get(key)! + 1;
        state.counts.set(key, count);
        return count;
      },
    },
  });
  await node.ready({ timeoutMs: 60_000 });
  return { isLeader: () => node.status().isLeader, increment: node.actions.increment };
}

async function withBytes(): Promise<Counters> {
  const encode = (value: number): Uint8Array => {
    const bytes = Buffer.allocUnsafe(4);
    bytes.writeUInt32LE(value);
    return bytes;
  };
  const machine = {
    apply: (commands: readonly Committed[]) =>
      commands.map(({ command }) => {
        const key = Buffer.prototype.readUInt32LE.call(command, 0) as number;
        const count = counts.get(key)! + 1;
        counts.set(key, count);
        return encode(count);
      }),
    async *snapshot() {
      yield serialize(counts);
    },
    async restore(chunks: AsyncIterable<Uint8Array>) {
      const restored = deserialize(await buffer(chunks)) as typeof counts;
      for (const [key, count] of restored) counts.set(key, count);
    },
  };
  const { log } = await startMember(options, { consensus: raftConsensus, machine });
  return {
    isLeader: () => log.status().role === "leader",
    async increment(key) {
      const outcome = await log.propose(encode(key));
      if (outcome.kind !== "committed")
        throw new Error(`a command was not committed: ${outcome.reason}`);
    },
  };
}

const counters = await (api === "bytes" ? withBytes() : withActions());
const increment = (): Promise<unknown> => counters.increment(Math.floor(Math.random() * entries));
for await (const line of createInterface(process.stdin)) {
  const { callers, seconds } = JSON.parse(line) as Load;
  const result = counters.isLeader()
    ? closedLoop(callers, seconds, increment)
    : setTimeout(10, null);
  console.log(JSON.stringify(await result));
}
process.exit();
