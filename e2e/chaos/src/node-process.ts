import { SupervisedProcess } from "@quorate/cluster/internal";
import type { NodeStart } from "@quorate/cluster/nodes";
import { initialSettings } from "@quorate/reference-cluster/internal";
import type { OrderNodeStart } from "@quorate/reference-cluster/process/internal";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import type { Command } from "./arguments.ts";
import { Volume } from "./volume.ts";

const MANIFEST = createRequire(import.meta.url).resolve("@quorate/reference-cluster/package.json");
const PROGRAMS = {
  memory: join(dirname(MANIFEST), "bin/process.js"),
  lmdb: join(import.meta.dirname, "lmdb-node.ts"),
};

/** The name of the cluster's only shard, and of that shard's store. */
export const STORE = "shard-1";

/** One node of the reference cluster as a process, with a disk of its own. */
export class NodeProcess extends SupervisedProcess {
  readonly volume: Volume;
  /** Environment variables added to the inherited ones. Changes apply from the next start. */
  readonly environment: Record<string, string>;
  /** The PIDs of this node's killed processes. */
  readonly killed: number[] = [];
  #isExitExpected = false;

  /**
   * @param directory The location of the node's volume.
   * @param node The node's start options, without its directory and the cluster settings.
   * @param onDeath Called with the reason whenever the process dies unexpectedly.
   */
  constructor(
    directory: string,
    node: Omit<NodeStart, "directory"> & { readonly queue: boolean },
    { consensus, engine }: Pick<Command, "consensus" | "engine">,
    onCrash: (node: NodeProcess, reason: string) => void,
  ) {
    const start: OrderNodeStart = {
      ...node,
      directory: join(directory, "data"),
      ...initialSettings(1, consensus),
    };
    const environment = {};
    const args = ["node", JSON.stringify(start)];
    super({ id: start.nodeId, program: PROGRAMS[engine], args, env: environment });
    this.volume = new Volume(directory);
    this.environment = environment;
    this.onEvent((event) => {
      if (event.kind !== "ended" && event.kind !== "halted") return;
      // A Ctrl-C reaches all processes of a terminal, also one that is just starting.
      const isInterrupted = event.reason.endsWith("SIGINT");
      if (!this.#isExitExpected && !isInterrupted) onCrash(this, event.reason);
    });
  }

  /** Stops reporting exits to `onCrash` until `bringUp`, for faults that may kill the node. */
  expectExit(): void {
    this.#isExitExpected = true;
  }

  override kill(): void {
    if (this.pid !== undefined) this.killed.push(this.pid);
    super.kill();
  }

  override takeDown(): Promise<void> {
    this.expectExit();
    return super.takeDown();
  }

  /** Restarts a node that was taken down. Does not wait for it to rejoin the cluster. */
  bringUp(): void {
    this.#isExitExpected = false;
    this.startAgain().catch(() => {}); // failures are reported through `onCrash`
  }

  override stop(): Promise<void> {
    this.expectExit();
    return super.stop();
  }
}
