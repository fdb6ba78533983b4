import { SupervisedProcess } from "@quorate/cluster";
import type { NodeStart } from "@quorate/cluster/nodes";
import { foundSettings } from "@quorate/reference-cluster/internal";
import type { OrderNodeStart } from "@quorate/reference-cluster/process";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { Volume } from "./volume.ts";

const MANIFEST = createRequire(import.meta.url).resolve("@quorate/reference-cluster/package.json");
const PROGRAM = join(dirname(MANIFEST), "bin/process.js");
/** From source: a run tests what is in the tree, not what was built last. */
export const NODE_FLAGS: readonly string[] = [
  "--conditions=@quorate/source",
  "--import",
  "@oxc-node/core/register",
];

/** The one shard that the nodes have, which is the name of its store. */
export const STORE = "shard-1";

/** One node of the reference cluster as a process, with a disk of its own. */
export class NodeProcess extends SupervisedProcess {
  readonly volume: Volume;
  /** Set for its processes from the next start on, besides what this process has. */
  readonly environment: Record<string, string>;
  /** Of its processes that were killed. */
  readonly killed: number[] = [];
  #isExpectedToDie = false;

  /**
   * @param directory where its volume is
   * @param node what a node is told, but for its folder and the settings of the cluster
   * @param onDeath told why, of each death that nobody wanted
   */
  constructor(
    directory: string,
    node: Omit<NodeStart, "directory"> & { readonly queue: boolean },
    consensus: "raft" | "paxos",
    onDeath: (node: NodeProcess, why: string) => void,
  ) {
    const start: OrderNodeStart = {
      ...node,
      directory: join(directory, "data"),
      ...foundSettings(1, consensus),
    };
    const environment = {};
    const args = ["node", JSON.stringify(start)];
    const options = { id: start.nodeId, program: PROGRAM, args, nodeFlags: NODE_FLAGS };
    super({ ...options, env: environment });
    this.volume = new Volume(directory);
    this.environment = environment;
    this.onEvent((event) => {
      if (event.kind !== "ended" && event.kind !== "halted") return;
      // A Ctrl-C reaches all processes of a terminal, also one that is just starting.
      const isInterrupted = event.reason.endsWith("SIGINT");
      if (!this.#isExpectedToDie && !isInterrupted) onDeath(this, event.reason);
    });
  }

  /** From now on the node may die: that is what the fault is about. Until `goOn`. */
  expectDeath(): void {
    this.#isExpectedToDie = true;
  }

  override kill(): void {
    if (this.pid !== undefined) this.killed.push(this.pid);
    super.kill();
  }

  override takeDown(): Promise<void> {
    this.expectDeath();
    return super.takeDown();
  }

  /** Starts one that was taken down. Does not wait until it takes part in its cluster. */
  goOn(): void {
    this.#isExpectedToDie = false;
    this.startAgain().catch(() => {}); // `onDeath` is told
  }

  override stop(): Promise<void> {
    this.expectDeath();
    return super.stop();
  }
}
