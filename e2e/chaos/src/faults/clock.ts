import { rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { integerBetween, pick, type Random } from "@quorate/runtime";
import type { NodeProcess } from "../node-process.ts";
import { runCommand, failureReason } from "../system-command.ts";
import { pickVictim, type Fault } from "./fault.ts";

const MAX_JUMP_SECONDS = 86_400;
const RATES = [0.5, 1, 2];
const NO_SKEW = "+0";

/**
 * Uses libfaketime to shift a node's wall clock by up to a day either way, and possibly change its
 * rate. The monotonic clock is unaffected, as when the system time is set. Healing shifts the wall
 * clock back.
 */
export const clock: Fault = {
  unavailable: () => failureReason(libraryPath),
  prepare: async (node) => {
    await setClock(node, NO_SKEW);
    Object.assign(node.environment, {
      LD_PRELOAD: await libraryPath(),
      FAKETIME_TIMESTAMP_FILE: clockFile(node),
      FAKETIME_CACHE_DURATION: "1", // seconds
      DONT_FAKE_MONOTONIC: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1", // the same for newer versions
    });
  },
  inject: async (context) => {
    const victim = await pickVictim(context);
    await setClock(victim, randomSkew(context.random));
    return () => setClock(victim, NO_SKEW);
  },
  release: ({ killed }) => {
    // Remove the shared memory and semaphore that libfaketime leaks when a process is killed.
    for (const pid of killed) {
      rmSync(`/dev/shm/faketime_shm_${pid}`, { force: true });
      rmSync(`/dev/shm/sem.faketime_sem_${pid}`, { force: true });
    }
  },
};

function randomSkew(random: Random): string {
  const seconds = integerBetween(random, -MAX_JUMP_SECONDS, MAX_JUMP_SECONDS);
  const rate = pick(random, RATES);
  return `${seconds < 0 ? "" : "+"}${seconds} x${rate}`;
}

function clockFile({ volume }: NodeProcess): string {
  return `${volume.directory}.clock`;
}

async function setClock(node: NodeProcess, to: string): Promise<void> {
  await writeFile(clockFile(node), `${to}\n`);
}

/** Returns the path of the library that the `faketime` command preloads. */
async function libraryPath(): Promise<string> {
  const printed = await runCommand("faketime", "-m", "-f", NO_SKEW, "printenv", "LD_PRELOAD");
  return printed.trim();
}
