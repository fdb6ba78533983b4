/**
 * An application that uses each of the eight headline packages. It has no top-level `await`, so it
 * compiles to an ES module and to CommonJS. `tour` resolves with what each package computed.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRing } from "quorate/consistent-hashing";
import { createLocks } from "quorate/distributed-lock";
import { createMemoryStore } from "quorate/distributed-lock/memory";
import { createLoadBalancer } from "quorate/load-balancer";
import { runJob, textLines } from "quorate/mapreduce";
import { wordCount } from "quorate/mapreduce/jobs";
import { createRegisterNode } from "quorate/paxos/register";
import { createRaftNode } from "quorate/raft";
import type { StateMachine } from "quorate/replication";
import { createPipeline, fromArray, MemorySink, runPipeline } from "quorate/stream";
import { createMemoryNetwork, TransportError } from "quorate/transport";
import { createTcpTransport } from "quorate/transport/tcp";

export async function tour(): Promise<Record<string, unknown>> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-tour-"));
  try {
    return {
      transport: await requestOverTcp(),
      paxos: await updateRegister(join(directory, "paxos")),
      raft: await commitCommand(join(directory, "raft")),
      hashing: createRing({ nodes: ["cache-1", "cache-2", "cache-3"] }).locate("user:42"),
      lock: await runUnderLock(),
      balancer: await pickEndpoint(),
      mapreduce: await countWords(directory),
      stream: await doubleNumbers(),
    };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function requestOverTcp(): Promise<unknown> {
  const shop = createTcpTransport({ nodeId: "shop", clusterId: "tour", listen: { port: 0 } });
  shop.onRequest("echo", (_, bytes) => bytes);
  await shop.start();
  const peers = { shop: shop.address! };
  const till = createTcpTransport({ nodeId: "till", clusterId: "tour", peers });
  await till.start();
  const echo = await till.request("shop", "echo", Buffer.from("tea"));
  const error: unknown = await till.request("shop", "unknown", echo).catch((thrown) => thrown);
  await Promise.all([till.stop(), shop.stop()]);
  return [Buffer.from(echo).toString(), error instanceof TransportError];
}

async function updateRegister(directory: string): Promise<unknown> {
  const transport = createMemoryNetwork().transport("a");
  await transport.start();
  const node = createRegisterNode({ members: ["a"], directory, bootstrap: true }, { transport });
  await node.start();
  const outcome = await node.update("visits", () => Uint8Array.of(1));
  await node.stop();
  return outcome.kind;
}

async function commitCommand(directory: string): Promise<unknown> {
  const transport = createMemoryNetwork().transport("a");
  await transport.start();
  const machine: StateMachine = {
    apply: (entries) => entries.map(({ command }) => command),
    snapshot: async function* () {},
    restore: async () => {},
  };
  const node = createRaftNode({ voters: ["a"], directory }, { transport, machine });
  const elected = new Promise((resolve) => node.onLeader((leader) => leader && resolve(leader)));
  await node.start();
  await elected;
  const outcome = await node.propose(Uint8Array.of(7));
  await node.stop();
  return outcome.kind;
}

async function runUnderLock(): Promise<unknown> {
  const locks = createLocks(createMemoryStore());
  const result = await locks.mutex("orders").run(() => "held");
  await locks.stop();
  return result;
}

async function pickEndpoint(): Promise<unknown> {
  const balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1", port: 1 }] });
  const id = await balancer.execute(async ({ endpoint }) => endpoint.id);
  await balancer.stop();
  return id;
}

async function countWords(directory: string): Promise<unknown> {
  const input = join(directory, "words.txt");
  const output = join(directory, "counts");
  writeFileSync(input, "to be to\n");
  await runJob(wordCount({ input: textLines(input) }), { output });
  return readFileSync(join(output, "part-00000"), "utf8");
}

async function doubleNumbers(): Promise<unknown> {
  const sink = new MemorySink<number>();
  const pipeline = createPipeline();
  pipeline
    .from(fromArray([1, 2, 3]))
    .map((number) => 2 * number)
    .to(sink, "doubled");
  await runPipeline(pipeline).done;
  return sink.committed;
}
