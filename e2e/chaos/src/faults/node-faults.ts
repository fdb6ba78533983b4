import { shuffled, type Random } from "@quorate/runtime";
import type { ChaosCluster } from "../chaos-cluster.ts";
import { failureReason } from "../system-command.ts";
import { probeVolume } from "../volume.ts";
import { pickVictim, type Fault } from "./fault.ts";

const KILL_ALL_PROBABILITY = 0.2;

/**
 * Sends SIGKILL to one node, or to all nodes simultaneously so that the cluster must recover from
 * disk alone. The page cache survives; `powerCut` tests losing it.
 */
export const kill: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const targetsAll = context.random.next() < KILL_ALL_PROBABILITY;
    const victims = targetsAll ? context.cluster.nodes : [await pickVictim(context)];
    await Promise.all(victims.map((node) => node.takeDown()));
    return async () => victims.forEach((node) => node.bringUp());
  },
};

/** Sends SIGSTOP, then SIGCONT. A paused leader resumes unaware that it has been replaced. */
export const pauseNode: Fault = {
  unavailable: async () => (process.platform === "win32" ? "Windows has no SIGSTOP" : undefined),
  inject: async (context) => {
    const victim = await pickVictim(context);
    victim.pause();
    return async () => victim.resume();
  },
};

const CUT_ALL_PROBABILITY = 0.5;

/**
 * Simulates a power failure on one node or on all nodes simultaneously. Synced data survives; other
 * data survives only if the kernel happened to flush it. Failing all nodes is the stricter test,
 * because an unaffected majority hides one node's data loss.
 */
export const powerCut: Fault = {
  unavailable: () => failureReason(() => probeVolume((volume) => volume.mountImage())),
  prepare: ({ volume }) => volume.mountImage(),
  inject: async (context) => {
    const targetsAll = context.random.next() < CUT_ALL_PROBABILITY;
    const victims = targetsAll ? context.cluster.nodes : [await pickVictim(context)];
    await Promise.all(
      victims.map(async (node) => {
        await node.takeDown();
        await node.volume.cutPower();
      }),
    );
    return async () => victims.forEach((node) => node.bringUp());
  },
};

/**
 * Fills a node's disk. The node may crash, but must not acknowledge writes that it cannot persist.
 * Healing frees the space and restarts the node from disk.
 */
export const diskFull: Fault = {
  unavailable: () => failureReason(() => probeVolume((volume) => volume.mountAny())),
  prepare: ({ volume }) => volume.mountAny(),
  inject: async (context) => {
    const victim = await pickVictim(context);
    victim.expectExit();
    await victim.volume.fill();
    return async () => {
      await victim.takeDown();
      await victim.volume.free();
      victim.bringUp();
    };
  },
};

/** Minimum number of voters, so that one of them can die during a membership change. */
const MIN_VOTERS = 3;
const KILL_PROBABILITY = 0.5;

/**
 * Adds, removes or replaces a voter. Non-voters keep running and retain their data. Half of the
 * time, a node is killed during the change.
 */
export const members: Fault = {
  unavailable: async () => undefined,
  inject: async (context) => {
    const { cluster, random, signal } = context;
    const killsNode = random.next() < KILL_PROBABILITY;
    const changed = cluster.setVoters(pickVoters(cluster, random), signal);
    const victim = killsNode ? await pickVictim(context) : undefined;
    await victim?.takeDown();
    return async () => {
      victim?.bringUp();
      await changed;
    };
  },
};

function pickVoters({ nodes, voters }: ChaosCluster, random: Random): readonly string[] {
  const others = nodes.map(({ id }) => id).filter((id) => !voters.includes(id));
  const [added] = shuffled(random, others);
  const [removed] = shuffled(random, voters);
  const remaining = voters.filter((id) => id !== removed);
  const roll = random.next();
  if (added === undefined || (roll < 1 / 3 && remaining.length >= MIN_VOTERS)) return remaining;
  return roll < 2 / 3 ? [...voters, added] : [...remaining, added];
}
