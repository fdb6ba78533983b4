import { CleanupStack } from "@quorate/runtime/internal";
import type { OwnProcess } from "./own-process.ts";
import type { SupervisedProcess } from "../../supervisor/supervised-process.ts";
import { createRegistry, type ServiceSnapshot } from "@quorate/registry";
import { ConnectedNodes, type StoreOptions } from "../connected-nodes.ts";
import { environmentOf } from "../environment.ts";
import type { JoinedNodes } from "./joined-nodes.ts";
import { keepRepairing } from "../keep-repairing.ts";
import { RemoteNodes } from "./remote-nodes.ts";

/** The service name under which background processes register, so gateways can see them. */
export const HELPERS = "helpers";

/** A live view of a background process, which accepts no connections, on another machine. */
export type HelperProcess = Pick<
  SupervisedProcess,
  "id" | "pid" | "isUp" | "restarts" | "downReason" | "lastReport"
>;

/** A gateway's handle on the nodes of a multi-machine cluster. Compare `ClusterNodes`. */
export class RemoteCluster extends ConnectedNodes<RemoteNodes> implements AsyncDisposable {
  readonly #log: OwnProcess["log"];
  readonly #firstRead: Promise<void>;
  readonly #cleanup = new CleanupStack();
  /** The IDs of the background processes that are currently registered. */
  #registeredIds: readonly string[] = [];

  /** @param joined the result of `joinNodes`. The caller stops it and its transport after this. */
  constructor(
    { file, log }: Pick<OwnProcess, "file" | "log">,
    { nodes: known, founding, members }: JoinedNodes,
    options: StoreOptions,
  ) {
    const founders = Object.keys(founding.births);
    const { transport } = known;
    const { clock } = environmentOf(transport);
    super(new RemoteNodes({ members, founders }, file.cluster, transport, clock), known, options);
    this.#log = log;
    this.#firstRead = members.firstRead;
    this.#cleanup.add(members.onChange(() => this.connectAddedStores()));
  }

  /**
   * Starts polling the nodes, repairs those that return with an empty disk, and resumes an
   * interrupted membership change.
   */
  start(): void {
    const { clock, random } = environmentOf(this.known.transport);
    this.processes.watch();
    this.#cleanup.add(() => this.processes.stop());
    const { processes: nodes } = this;
    const due = {
      lost: () => nodes.processes.filter(({ isLost }) => isLost).map(({ id }) => id),
      recorded: () => nodes.directory.change?.repairs,
    };
    const stopRepairing = keepRepairing(due, this.members, this.#log, clock);
    this.#cleanup.add(() => Promise.all([stopRepairing(), this.members.stop()]));
    const helpers = createRegistry(this.coordination, {}, { clock, random }).watch(HELPERS);
    void this.#follow(helpers);
    this.#cleanup.add(async () => helpers.return?.());
    void this.#firstRead.then(() => this.members.resume());
  }

  /** Returns live views of background processes. A process is up while it is registered. */
  helpers(ids: readonly string[]): readonly HelperProcess[] {
    const isRegistered = (id: string): boolean => this.#registeredIds.includes(id);
    return ids.map((id) => ({
      id,
      pid: undefined,
      restarts: 0,
      lastReport: undefined,
      get downReason() {
        return isRegistered(id) ? undefined : "the process is not registered";
      },
      get isUp() {
        return isRegistered(id);
      },
    }));
  }

  async #follow(helpers: AsyncIterable<ServiceSnapshot>): Promise<void> {
    for await (const { instances } of helpers) this.#registeredIds = instances.map(({ id }) => id);
  }

  async stop(): Promise<void> {
    await this.#cleanup.run();
    await this.disconnect();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
