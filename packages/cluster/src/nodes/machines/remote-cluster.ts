import { CleanupStack } from "@quorate/runtime";
import type { OwnProcess } from "./own-process.ts";
import type { SupervisedProcess } from "../../supervisor/supervised-process.ts";
import { createRegistry, type ServiceSnapshot } from "@quorate/registry";
import { ConnectedNodes, type StoreOptions } from "../connected-nodes.ts";
import type { JoinedNodes } from "./joined-nodes.ts";
import { RemoteNodes, repairLost } from "./remote-nodes.ts";

/** As which processes register that nobody calls: so that gateways on other machines see whether they run. */
export const HELPERS = "helpers";

/** A process on another machine that nobody calls, at any moment. */
export type HelperProcess = Pick<
  SupervisedProcess,
  "id" | "pid" | "isUp" | "restarts" | "lastWords" | "heard"
>;

/** The nodes of a cluster on several machines, as a gateway uses and changes them: what `ClusterNodes` is on one. */
export class RemoteCluster extends ConnectedNodes<RemoteNodes> implements AsyncDisposable {
  readonly #log: OwnProcess["log"];
  readonly #cleanup = new CleanupStack();
  /** Of the helpers, those that are registered. */
  #present: readonly string[] = [];

  /** @param joined by `joinNodes`; the caller stops it, and its transport, after this */
  constructor(
    { file, log }: Pick<OwnProcess, "file" | "log">,
    { nodes: known, founding, members }: JoinedNodes,
    options: StoreOptions,
  ) {
    const founders = Object.keys(founding.births);
    super(new RemoteNodes({ members, founders }, file.cluster, known.transport), known, options);
    this.#log = log;
  }

  /**
   * Begins to look at the nodes, has those repaired that come back with an empty disk, and goes on with a change of
   * members that had begun.
   */
  start(): void {
    this.processes.watch();
    this.#cleanup.add(() => this.processes.stop());
    this.#cleanup.add(repairLost(this.processes, this.members, this.#log));
    this.#cleanup.add(() => this.members.stop());
    const helpers = createRegistry(this.coordination).watch(HELPERS);
    void this.#follow(helpers);
    this.#cleanup.add(async () => helpers.return?.());
    this.members.resume();
  }

  /** Processes that nobody calls: whether they run, their registrations say. */
  helpers(ids: readonly string[]): readonly HelperProcess[] {
    const isPresent = (id: string): boolean => this.#present.includes(id);
    return ids.map((id) => ({
      ...{ id, pid: undefined, restarts: 0, heard: undefined, lastWords: "it is not registered" },
      get isUp() {
        return isPresent(id);
      },
    }));
  }

  async #follow(helpers: AsyncIterable<ServiceSnapshot>): Promise<void> {
    for await (const { instances } of helpers) this.#present = instances.map(({ id }) => id);
  }

  async stop(): Promise<void> {
    await this.#cleanup.run();
    await this.disconnect();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
