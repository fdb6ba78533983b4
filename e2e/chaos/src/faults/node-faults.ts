import { shuffled, type Random } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";
import { whyNot } from "../system-command.ts";
import { tryVolume } from "../volume.ts";
import { drawVictim, type Fault } from "./fault.ts";

const KILL_ALL_SHARE = 0.2;

/**
 * SIGKILL of one node, or of all at once: then the cluster has what is on disk and nothing else. The
 * page cache survives; what a power cut leaves is another fault.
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

/** SIGSTOP, later SIGCONT: a leader that wakes up has been replaced, and does not know it. */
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
 * The power of one node fails, or of all at once: each finds on its disk what it had made durable,
 * and of the rest only what its kernel happened to have written. All at once is the sharper test: a
 * majority that kept its power hides what one node lost.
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
 * No block is left on a node's disk. It may die of that, and must not acknowledge what it cannot
 * keep. Healed by room, and a start from what is on disk.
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
