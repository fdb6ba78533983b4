/**
 * The handle of a declared cluster. Each method imports what it needs when it is called, so a node
 * never loads the HTTP server and a service never loads consensus.
 */
import { is, required } from "@quorate/runtime/options/internal";
import type { ClusterDirectory } from "../nodes/cluster-directory.ts";
import type { FileFormat } from "../nodes/machines/cluster-file.ts";
import type { MachineOptions } from "../nodes/machines/own-process.ts";
import type { NodeStart } from "../nodes/node-processes.ts";
import type { Part } from "../nodes/joined-cluster.ts";
import { decodePartStart, type PartStart } from "../nodes/part-start.ts";
import type { AppGateway } from "./gateway-context.ts";
import { ClusterPlan, invalid, validate } from "./cluster-plan.ts";
import type { AnyDeclaration, StartOptions, WithQueue } from "./declaration.ts";
import type { Development } from "./development-child.ts";
import type { LocalCluster } from "./local-cluster.ts";
import { runBeforeExit, setBeforeExit } from "../supervisor/before-exit.ts";
import type { StoredLogs } from "./stored-logs.ts";

/** The arguments that a node's process gets from `start`. */
interface NodeArguments extends NodeStart {
  readonly application: string;
  readonly settings: object;
  readonly logs?: StoredLogs;
}

/**
 * Declares a cluster. The cluster's child processes run the same module: in those, this call runs
 * the child's part and never resolves. Code after `await defineCluster(...)` therefore runs only in
 * the process that you started, and code before it runs in every process.
 *
 * @throws {ClusterError} `invalid-option` if the declaration is invalid.
 */
export async function defineCluster<
  const Store extends string,
  Settings extends object = object,
  Gateway extends AppGateway = AppGateway,
  Queue extends boolean = false,
>(
  declaration: AnyDeclaration<Store, Settings, Gateway, Queue>,
): Promise<ClusterApp<Store, Settings, Gateway, Queue>> {
  const app = new ClusterApp(declaration);
  const args = process.argv.slice(2);
  if (applicationOf(args) === app.name) await app.runChild(args);
  return app;
}

/** Returns the name of the cluster whose supervisor passed these arguments, if one did. */
function applicationOf([, start = ""]: readonly string[]): unknown {
  try {
    return (JSON.parse(start) as { readonly application?: unknown }).application;
  } catch {
    return undefined;
  }
}

/**
 * A declared cluster. `defineCluster` creates one. Use the constructor directly if `program` is a
 * separate module, which then calls `runChild`.
 */
export class ClusterApp<
  Store extends string = string,
  Settings extends object = object,
  Gateway extends AppGateway = AppGateway,
  Queue extends boolean = false,
> {
  readonly name: string;
  /** The tables and settings of the cluster's `cluster.toml`. */
  readonly format: FileFormat<string>;
  /** Help text of each command that `runOnMachine` runs. */
  readonly commands: Readonly<Record<string, string>>;
  readonly #plan: ClusterPlan;

  /** @throws {ClusterError} `invalid-option` if the declaration is invalid. */
  constructor(declaration: AnyDeclaration<Store, Settings, Gateway, Queue>) {
    // The plan only passes stores and settings back to the declaration, so it needs no types.
    this.#plan = new ClusterPlan(declaration as unknown as AnyDeclaration);
    this.name = declaration.name;
    this.format = this.#plan.format;
    this.commands = {
      node: "Run a node from a cluster file. Nodes store the data.",
      ...Object.fromEntries(this.#plan.kinds.map(({ name, description }) => [name, description])),
      gateway: "Run a gateway from a cluster file. It serves requests and the dashboard.",
    };
  }

  /** Runs the command line, such as `up` or `status`, and sets `process.exitCode`. */
  async run(argv: readonly string[] = process.argv): Promise<void> {
    const { runCommandLine } = await import("./command-line.ts");
    setBeforeExit(this.#plan.declaration.beforeExit);
    await runCommandLine(this, argv, this.#plan.declaration.settings?.checkBackup);
    await runBeforeExit();
  }

  /**
   * Starts the whole cluster on this machine, with the gateway in this process. Resolves when every
   * store has a leader and all processes are up.
   *
   * @throws {ClusterError} Any code; `bad-input` concerns a restore. No process is left running.
   */
  async start(options: StartOptions): Promise<LocalCluster<Settings, Gateway> & WithQueue<Queue>> {
    // Without this check, each child would start another cluster.
    if (applicationOf(process.argv.slice(2)) === this.name) {
      throw invalid(`a child process of ${this.name} called start; await defineCluster first`);
    }
    const { startLocalCluster } = await import("./local-cluster.ts");
    const cluster = await startLocalCluster(this.#plan, options);
    return cluster as unknown as LocalCluster<Settings, Gateway> & WithQueue<Queue>;
  }

  /**
   * Runs one process from `cluster.toml` until SIGTERM or Ctrl-C, and then exits.
   *
   * @param name `node`, `gateway`, or the name of a service or background process
   * @throws {ClusterError} `invalid-option` for an invalid file, name or certificate.
   */
  async runOnMachine(name: string, options: MachineOptions): Promise<void> {
    validate.options("runOnMachine", options, { config: required(is.string), id: is.string });
    setBeforeExit(this.#plan.declaration.beforeExit);
    const { runOnMachine } = await import("./on-machine.ts");
    await runOnMachine(this.#plan, name, options);
  }

  /**
   * Runs a child process of `start` until the supervisor stops it, and then exits.
   *
   * @param args `process.argv.slice(2)`
   */
  async runChild([name = "", json = ""]: readonly string[]): Promise<void> {
    setBeforeExit(this.#plan.declaration.beforeExit);
    if (name !== "node") {
      const { runPart } = await import("../nodes/parts.ts");
      const start = decodePartStart(json) as PartStart<Settings> & { development?: Development };
      if (start.development) {
        const { prepareForDevelopment } = await import("./development-child.ts");
        await prepareForDevelopment(this.#plan, start.development);
      }
      return runPart(this.#part(name), start);
    }
    const { application: _, settings, logs, ...start } = JSON.parse(json) as NodeArguments;
    const { startNodeWatchdog } = await import("../supervisor/watchdog.ts");
    const { superviseNode } = await import("../nodes/start-node.ts");
    const { configure, createTransport } = await this.#plan.loadNode();
    const { withStoredLogs } = await import("./stored-logs.ts");
    const options = await withStoredLogs(configure(start, settings), logs);
    return superviseNode({ createTransport, ...options }, () =>
      startNodeWatchdog(start.nodeId, this.#plan.declaration.maxNodeBlockedMs, (message) =>
        process.stderr.write(`${message}\n`),
      ),
    );
  }

  #part(name: string): Part<Settings> {
    this.#plan.kind(name);
    return async (cluster) => {
      const { declaredPart } = await import("./declared-part.ts");
      return declaredPart(this.#plan, name)(cluster);
    };
  }

  /**
   * Opens or creates a data directory as `start` does, without locking it or starting a process.
   *
   * @internal
   */
  async openDataDirectory(options: StartOptions): Promise<ClusterDirectory<Settings>> {
    const { openDataDirectory } = await import("./local-cluster.ts");
    return (await openDataDirectory(this.#plan, options)) as ClusterDirectory<Settings>;
  }
}
