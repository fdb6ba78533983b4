import { shuffled, type Random } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";
import { whyNot } from "../system-command.ts";
import { tryVolume } from "../volume.ts";
import { drawVictim, type Fault } from "./fault.ts";

const KILL_ALL_SHARE = 0.2;

/**
 * Sends SIGKILL to one node, or to all nodes simultaneously so that the cluster must recover from
 * disk alone. The page cache survives; `powerCut` tests losing it.
 */
export const kill: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const isAll = context.random.next() < KILL_ALL_SHARE;
    const victims = isAll ? context.cluster.nodes : [await drawVictim(context)];
    await Promise.all(victims.map((node) => node.takeDown()));
    return async () => victims.forEach((node) => node.goOn());
  },
};

/** Sends SIGSTOP, then SIGCONT. A paused leader resumes unaware that it has been replaced. */
export const pauseNode: Fault = {
  unavailable: async () => (process.platform === "win32" ? "Windows has no SIGSTOP" : undefined),
  inject: async (context) => {
    const victim = await drawVictim(context);
    victim.pause();
    return async () => victim.resume();
  },
};

const CUT_ALL_SHARE = 0.5;

/**
 * Simulates a power failure on one node or on all nodes simultaneously. Synced data survives; other
 * data survives only if the kernel happened to flush it. Failing all nodes is the stricter test,
 * because an unaffected majority hides one node's data loss.
 */
export const powerCut: Fault = {
  unavailable: () => whyNot(() => tryVolume((volume) => volume.mountImage())),
  prepare: ({ volume }) => volume.mountImage(),
  inject: async (context) => {
    const isAll = context.random.next() < CUT_ALL_SHARE;
    const victims = isAll ? context.cluster.nodes : [await drawVictim(context)];
    await Promise.all(
      victims.map(async (node) => {
        await node.takeDown();
        await node.volume.cutPower();
      }),
    );
    return async () => victims.forEach((node) => node.goOn());
  },
};

/**
 * Fills a node's disk. The node may crash, but must not acknowledge writes that it cannot persist.
 * Healing frees the space and restarts the node from disk.
 */
export const diskFull: Fault = {
  unavailable: () => whyNot(() => tryVolume((volume) => volume.mountAny())),
  prepare: ({ volume }) => volume.mountAny(),
  inject: async (context) => {
    const victim = await drawVictim(context);
    victim.expectDeath();
    await victim.volume.fill();
    return async () => {
      await victim.takeDown();
      await victim.volume.free();
      victim.goOn();
    };
  },
};

/** Minimum number of voters, so that one of them can die during a membership change. */
const LEAST_VOTERS = 3;
const DEATH_SHARE = 0.5;

/**
 * Adds, removes or replaces a voter. Non-voters keep running and retain their data. Half of the
 * time, a node is killed during the change.
 */
export const members: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const { cluster, random, signal } = context;
    const isDeadly = random.next() < DEATH_SHARE;
    const changed = cluster.haveVote(drawVoters(cluster, random), signal);
    const victim = isDeadly ? await drawVictim(context) : undefined;
    await victim?.takeDown();
    return async () => {
      victim?.goOn();
      await changed;
    };
  },
};

function drawVoters({ nodes, voters }: ChaosCluster, random: Random): readonly string[] {
  const others = nodes.map(({ id }) => id).filter((id) => !voters.includes(id));
  const [joins] = shuffled(random, others);
  const [leaves] = shuffled(random, voters);
  const staying = voters.filter((id) => id !== leaves);
  const dice = random.next();
  if (joins === undefined || (dice < 1 / 3 && staying.length >= LEAST_VOTERS)) return staying;
  return dice < 2 / 3 ? [...voters, joins] : [...staying, joins];
}
