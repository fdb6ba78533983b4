import { join } from "node:path";
import { pause } from "@quorate/runtime";
import type { AddedStores } from "../cluster-directory.ts";
import { type Environment, environmentOf } from "../environment.ts";
import { enterCluster, type Entry } from "./founding.ts";
import { type OwnProcess, transportOptions } from "./own-process.ts";
import { connectCoordination } from "../coordination.ts";
import { type CreateTransport, KnownNodes } from "../known-nodes.ts";
import { type LaterShards, MemberList } from "./member-list.ts";
import { describeDamages, type NodeDamage } from "../node-parts.ts";
import type { NodeStart } from "../node-processes.ts";
import { ADDED_QUEUE } from "../part-list.ts";
import { type ServedProcess, serveProcess } from "./remote-nodes.ts";
import { prepareToJoin, prepareToRejoin } from "../joined-parts.ts";
import { lossOf, type NodeOptions, type StartedNode, startNode } from "../start-node.ts";

/** Time for the response to a restart request to be sent before the connections close. */
const RESPONSE_GRACE_MS = 200;
const MAX_REPORTED_ELECTIONS = 20;
const LOST = "its data is gone: the other nodes must restore it";

/** Options for `MachineNode`. */
export interface MachineNodeOptions<S = unknown, C = unknown> {
  /** The permanent settings of a new cluster, as JSON. An existing cluster ignores them. */
  readonly settings: S;
  /** Returns the node's options. `settings` are those that the cluster was created with. */
  readonly node: (start: NodeStart, settings: S) => NodeOptions<C>;
  /** Returns the stores to add to a cluster that was created with these settings. */
  readonly laterShards?: LaterShards<S>;
  /** Creates the node's transport. @default createTcpTransport */
  readonly createTransport?: CreateTransport | undefined;
  /** Called when the node starts to serve. It returns a function to call when the node stops. */
  readonly onUp?: () => () => unknown;
  /** Called when the node fails. It should exit the process, so that it is restarted. */
  readonly fail: (error: Error) => void;
  /**
   * Called when the node has been removed from the cluster. It should stop the process permanently.
   */
  readonly leave: () => void;
}

/**
 * A node of a multi-machine cluster. It learns from the other nodes whether to create the cluster,
 * wait to be added, or be repaired. It reports that state to the gateways, which run repairs.
 */
export class MachineNode<S = unknown, C = unknown> implements AsyncDisposable {
  #own: OwnProcess;
  readonly #directory: string;
  readonly #options: MachineNodeOptions<S, C>;
  #state: ReturnType<ServedProcess["report"]> = { isUp: false, reason: "the node is starting" };
  #entered: { readonly entry: Entry; readonly members: MemberList } | undefined;
  #announceStop: (() => void) | undefined;
  #onDown: (() => unknown) | undefined;
  /** Stops everything that has started so far. Each stage of the startup replaces it. */
  #stop: () => Promise<unknown> = async () => {};
  #isStopping = false;
  /** Handles the error of a background step. A stop interrupts those, such as a store's start. */
  readonly #failUnlessStopping = (error: Error): void => {
    if (!this.#isStopping) this.#options.fail(error);
  };

  constructor(own: OwnProcess, options: MachineNodeOptions<S, C>) {
    this.#own = own;
    this.#directory = join(own.file.data, own.id);
    this.#options = options;
  }

  /** Resolves once the node responds to status requests, which can be long before it votes. */
  async start(): Promise<void> {
    const nodes = KnownNodes.connect(transportOptions(this.#own), this.#options.createTransport);
    const { transport } = nodes;
    this.#stop = () => transport.stop();
    await transport.start();
    const environment = environmentOf(transport);
    const served: ServedProcess = {
      report: () => this.#state,
      startAgain: () => void this.#startAgain(environment).catch(this.#failUnlessStopping),
      leave: this.#options.leave,
    };
    this.#announceStop = serveProcess(served, this.#directory, transport, environment.clock);
    this.#enter(nodes).catch(this.#failUnlessStopping);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#announceStop?.();
    await this.#stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** The node's side of a repair: quarantines its corrupt parts, and restarts to rejoin them. */
  async #startAgain({ clock, fileSystem }: Environment): Promise<void> {
    const { damages = [] } = this.#state;
    if (damages.length === 0) return;
    this.#wait("restarting to receive data from the other nodes");
    await pause(clock, RESPONSE_GRACE_MS, []);
    await this.#stop();
    await prepareToRejoin(fileSystem, this.#directory, damages);
    const { entry, members } = this.#entered!;
    await entry.hasEntered();
    // The nodes in the file that this process read may all have been replaced since.
    const { file } = this.#own;
    const places = { ...file.places, nodes: members.addresses };
    this.#own = { ...this.#own, file: { ...file, places } };
    await this.start();
  }

  /**
   * Starts the node according to its kind: a `founder` is an initial node that has never voted, a
   * `newcomer` is not an initial node, a `lost` one is an initial node whose directory is gone, and
   * one that `returns` has its data. After `entry.hasEntered()`, every later start `returns`.
   */
  async #enter(nodes: KnownNodes): Promise<void> {
    const { id, file, log } = this.#own;
    const { transport } = nodes;
    const { clock, fileSystem } = environmentOf(transport);
    const entry = await enterCluster(
      {
        directory: this.#directory,
        nodes: Object.keys(file.places.nodes),
        settings: this.#options.settings,
        onWait: (reason) => this.#wait(reason),
      },
      transport,
      clock,
    );
    const { founding } = entry;
    // This node may have no store yet, so it queries itself only if it is the only node, or is up.
    // The other nodes that it knows may all have left.
    const queried = (): readonly string[] => {
      const others = nodes.ids().filter((other) => other !== id);
      return others.length > 0 && !this.#state.isUp ? others : [...others, id];
    };
    const coordination = connectCoordination(queried, transport);
    const founders = Object.keys(founding.births);
    const members = new MemberList(coordination, founders, file.places.nodes, { clock, transport });
    this.#entered = { entry, members };
    members.onChange(({ formerIds }) => {
      nodes.update(members.addresses);
      if (formerIds.includes(id)) this.#options.leave();
    });
    members.start(founding.settings as S, this.#options.laterShards);
    this.#stop = async () => {
      await Promise.all([members.stop(), coordination.stop()]);
      await transport.stop();
    };

    if (entry.kind === "newcomer") {
      this.#wait(`${id} is not a member of the cluster yet: run quorate nodes add ${id}`);
      await members.until(({ nodeIds, change }) => [...nodeIds, change?.joins].includes(id));
    }
    let { addedStores } = entry;
    if (entry.kind === "lost" || entry.kind === "newcomer") {
      // An earlier disk may have voted in any store that exists now, so none counts as new.
      if (entry.kind === "lost") this.#wait(LOST);
      await members.firstRead;
      addedStores = members.known.addedStores ?? {};
      await entry.keepStores(addedStores);
    }
    const bootstrap = entry.kind === "founder" || entry.kind === "newcomer";
    const options = this.#options.node(
      {
        nodeId: id,
        clusterId: file.cluster,
        directory: this.#directory,
        bootstrap,
        nodes: members.addresses,
        voters: founders,
        addedStores,
        ...(file.keys !== undefined && { keys: file.keys }),
      },
      founding.settings as S,
    );
    // A newcomer that is already a member joined with an earlier disk, so it has lost its data.
    const isMember = members.known.nodeIds.includes(id);
    const isLost = entry.kind === "lost" || (entry.kind === "newcomer" && isMember);
    if (isLost) return this.#halt(lossOf(options), true);
    if (entry.kind === "newcomer") {
      // Once the logs count on this node, reading the member list may need its vote.
      await prepareToJoin(fileSystem, this.#directory, lossOf(options));
      await entry.hasEntered();
    }
    const node = await startNode(options, nodes);
    this.#stop = async () => {
      await Promise.all([members.stop(), coordination.stop()]);
      await node.stop();
      this.#onDown?.();
    };
    if (node.damages.length > 0) return this.#halt(node.damages);
    node.onFailure(this.#options.fail);
    this.#state = { isUp: true };
    node.onLeads((group) => this.#recordElection(group));
    this.#onDown = this.#options.onUp?.();
    log.info("the node is up");
    await members.until(({ nodeIds }) => nodeIds.includes(id));
    await entry.hasEntered();
    await this.#followStores(node, members, entry, addedStores);
  }

  /** Starts each store that the cluster gains, whether or not this program declares it. */
  async #followStores(
    node: StartedNode,
    members: MemberList,
    entry: Entry,
    initial: AddedStores,
  ): Promise<void> {
    const running = { ...initial };
    const next = () =>
      Object.entries(members.known.addedStores ?? {}).find(
        ([name]) => !Object.hasOwn(running, name),
      );
    // `isNew` means that an empty store is not data loss, so it stays set until the store has data.
    // Cleared earlier, a restart would need the confirmation of the store's initial voters, which
    // may have been replaced by then.
    const recordData = async (name: string): Promise<void> => {
      await node.untilLeaderKnown(name);
      running[name] = { voters: running[name]!.voters };
      await entry.keepStores({ ...running });
    };
    for (const [name, { isNew }] of Object.entries(initial)) {
      if (isNew) recordData(name).catch(this.#failUnlessStopping);
    }
    for (;;) {
      await members.until(() => next() !== undefined);
      const [name, added] = next()!;
      if (name === ADDED_QUEUE) {
        // After a crash, a queue's directory without this record would count as the founders'.
        running[name] = { ...added, isNew: true };
        await entry.keepStores({ ...running });
      }
      const damages = await node.addStore(name, { ...added, isNew: true });
      running[name] = { ...added, isNew: damages.length === 0 };
      await entry.keepStores({ ...running });
      if (damages.length > 0) return this.#halt(damages);
      recordData(name).catch(this.#failUnlessStopping);
      this.#own.log.info(`the ${name === ADDED_QUEUE ? "queue" : `store ${name}`} was added`);
    }
  }

  #recordElection(group: string): void {
    const { elections = [] } = this.#state;
    const election = { number: (elections.at(-1)?.number ?? 0) + 1, group };
    this.#state = {
      isUp: true,
      elections: [...elections, election].slice(-MAX_REPORTED_ELECTIONS),
    };
  }

  #wait(reason: string): void {
    this.#state = { isUp: false, reason };
    this.#own.log.info(reason);
  }

  #halt(damages: readonly NodeDamage[], isLost = false): void {
    const reason = isLost ? LOST : describeDamages(damages);
    this.#state = { isUp: false, reason, damages, isLost };
    this.#own.log.error(reason);
  }
}
