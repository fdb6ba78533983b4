import type { StateMachine } from "@quorate/replication";
import {
  type Consensus,
  type Member,
  type MemberOptions,
  startMember,
} from "@quorate/replication/member";
import { createSimulation, type NodeEnvironment, type SimulatedNode } from "@quorate/simulation";
import { onTestFinished, vi } from "vitest";
import { skipPreallocation } from "../skip-preallocation.ts";
import { PEERS } from "./lab.ts";

type Counter = StateMachine & { applied: number };
type Preparation = (environment: NodeEnvironment) => Promise<unknown>;

/** Three members in a simulation, whose snapshots have `stateKb` kilobytes. */
export async function createMemberLab(
  consensus: Consensus,
  log: NonNullable<MemberOptions["log"]> = {},
  stateKb = 0,
) {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const world = createSimulation({ seed: 1 });
  const nodes = new Map<string, SimulatedNode<void>>();
  /** The members whose start has resolved. */
  const members = new Map<string, Member<Counter>>();
  const programs = new Map<string, Preparation>();

  /** Starts or restarts a node, without waiting for it. */
  function start(listen: string, options: Partial<MemberOptions>, prepare?: Preparation): void {
    programs.set(listen, async (environment) => {
      const { clock, random, fileSystem, transport } = environment;
      skipPreallocation(fileSystem);
      await prepare?.(environment);
      const parts = { consensus, machine: counter(stateKb), clock, random, fileSystem };
      const all = { directory: "/data", listen, log, ...options };
      members.set(listen, await startMember(all, { ...parts, createTransport: () => transport }));
    });
    const node =
      nodes.get(listen) ??
      world.node(listen, (environment) => {
        programs.get(listen)!(environment).catch((error: unknown) => world.fail(error));
      });
    nodes.set(listen, node);
    members.delete(listen);
    node.kill();
    void node.start();
  }

  for (const listen of PEERS) start(listen, { peers: PEERS });
  await world.run(3_000);
  const leader = [...members.values()].find((member) => member.metrics().isLeader)!;
  const [follower, third] = [...members.values()].filter((member) => member !== leader);
  return { world, nodes, members, start, warn, leader, follower: follower!, third: third! };
}

function counter(stateKb: number): Counter {
  return {
    applied: 0,
    apply(entries) {
      this.applied += entries.length;
      return entries.map(() => new Uint8Array());
    },
    async *snapshot() {
      for (let kb = 0; kb < stateKb; kb += 64) yield new Uint8Array(64_000);
    },
    async restore(chunks) {
      for await (const _ of chunks);
    },
  };
}
