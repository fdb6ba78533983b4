import { randomUUID } from "node:crypto";
import {
  type Clock,
  type FileSystem,
  type Random,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import type { Transport } from "@quorate/transport";

/** What a process takes from its machine, apart from the network. */
export interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
  readonly pid: number;
  readonly usage: () => { readonly residentBytes: number; readonly cpuSeconds: number };
  readonly generateStorageId: () => string;
}

const SYSTEM: Environment = {
  clock: systemClock,
  random: systemRandom,
  fileSystem: systemFileSystem,
  pid: process.pid,
  usage: () => {
    const { user, system } = process.cpuUsage();
    return { residentBytes: process.memoryUsage.rss(), cpuSeconds: (user + system) / 1_000_000 };
  },
  generateStorageId: randomUUID,
};

const simulated = new WeakMap<Transport, Environment>();

/**
 * Returns the environment of the process that owns `transport`. Every component already receives
 * the transport, so the simulator needs no parameter in an exported signature.
 */
export function environmentOf(transport: Transport): Environment {
  return simulated.get(transport) ?? SYSTEM;
}

/** Makes the components that receive `transport` use `environment` instead of the system. */
export function setEnvironment(transport: Transport, environment: Environment): void {
  simulated.set(transport, environment);
}
