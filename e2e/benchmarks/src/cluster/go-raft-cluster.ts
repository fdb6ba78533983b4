import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { BenchOptions, Sample } from "@quorate/bench";
import { freePort, PEERS } from "@quorate/servers";
import type { GoPrograms } from "./go-programs.ts";
import type { LeaderLoad } from "./leader-load.ts";
import { ended } from "./process-cluster.ts";

export const GO_LIBRARIES = ["Dragonboat", "hashicorp/raft"] as const;
export type GoLibrary = (typeof GO_LIBRARIES)[number];

export const GO_RAFT_PROGRAMS: GoPrograms = {
  peer: GO_LIBRARIES.join(" and "),
  module: "raft-peers",
  packages: { "raft-peers": "." },
  directory: join(PEERS, "raft-peers"),
};

const PROCESSES = 3;
const POLL_INTERVAL_MS = 100;
/**
 * Dragonboat reads these from its working directory. By default, it allocates queues of thousands
 * of entries for each group.
 */
const SETTINGS_FOR_MANY_GROUPS = {
  IncomingProposalQueueLength: 64,
  IncomingReadIndexQueueLength: 16,
  ReceiveQueueLength: 64,
  PendingProposalShards: 1,
  InMemEntrySliceSize: 128,
  MinEntrySliceFreeSize: 16,
};

/** Three processes of a Go library with data on the local disk. `raft-peers` has their settings. */
export class GoRaftCluster {
  readonly #directory: string;
  readonly #processes: readonly GoProcess[];

  private constructor(directory: string, processes: readonly GoProcess[]) {
    this.#directory = directory;
    this.#processes = processes;
  }

  /** Needs `GO_RAFT_PROGRAMS`. Resolves when every group has a leader. Only Dragonboat has groups. */
  static async start(
    { dataDirectory }: BenchOptions,
    library: GoLibrary,
    groups: number = 1,
  ): Promise<GoRaftCluster> {
    const root = await mkdtemp(join(dataDirectory, "go-raft-"));
    if (groups > 1) {
      const settings = JSON.stringify(SETTINGS_FOR_MANY_GROUPS);
      await writeFile(join(root, "dragonboat-soft-settings.json"), settings);
    }
    const addresses: string[] = [];
    while (addresses.length < PROCESSES) addresses.push(`127.0.0.1:${await freePort()}`);
    const processes = addresses.map((_, index) => {
      const directory = join(root, `n${index + 1}`);
      return new GoProcess(root, { library, index, addresses, directory, groups });
    });
    const cluster = new GoRaftCluster(root, processes);
    while ((await cluster.#total({})) !== groups) await sleep(POLL_INTERVAL_MS);
    return cluster;
  }

  /** Returns the commits per second of all groups. */
  async load(load: LeaderLoad): Promise<Sample> {
    return { value: await this.#total(load) };
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map(({ child }) => ended(child)));
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #total(request: Partial<LeaderLoad>): Promise<number> {
    const responses = await Promise.all(this.#processes.map((each) => each.request(request)));
    return responses.reduce((sum, response) => sum + response);
  }
}

/** A process of `raft-peers`. Its `main.go` describes the argument and the requests. */
class GoProcess {
  readonly child: ChildProcessWithoutNullStreams;
  readonly #responses: AsyncIterator<string>;
  readonly #log: Promise<string>;

  constructor(cwd: string, argument: object) {
    const program = join(GO_RAFT_PROGRAMS.directory, "raft-peers");
    this.child = spawn(program, [JSON.stringify(argument)], { cwd });
    this.#responses = createInterface(this.child.stdout)[Symbol.asyncIterator]();
    this.#log = text(this.child.stderr);
  }

  async request(request: Partial<LeaderLoad>): Promise<number> {
    this.child.stdin.write(`${JSON.stringify(request)}\n`);
    const { done, value } = await this.#responses.next();
    if (done) throw new Error(`raft-peers exited:\n${await this.#log}`);
    return Number(value);
  }
}
