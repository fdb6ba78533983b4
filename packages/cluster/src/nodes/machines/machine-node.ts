import { join } from "node:path";
import { pause, systemClock } from "@quorate/runtime";
import { enterCluster } from "./founding.ts";
import { type OwnProcess, transportOptions } from "./own-process.ts";
import { connectCoordination, COORDINATION } from "../coordination.ts";
import { KnownNodes } from "../known-nodes.ts";
import { MemberList } from "./member-list.ts";
import { damagesInWords, type NodeDamage } from "../node-parts.ts";
import type { NodeStart } from "../node-processes.ts";
import { type ServedProcess, serveProcess } from "./remote-nodes.ts";
import { putAside } from "../repair-node.ts";
import { QUEUE } from "../optional-parts.ts";
import { CONFIG } from "../shared-config.ts";
import { folderOf, type NodeOptions, startNode } from "../start-node.ts";

/** Whoever asks the node to start again is answered before its connections end. */
const ANSWER_MS = 200;
const KEPT_ELECTIONS = 20;

/** What a node is made of, and what it asks of its process. */
export interface MachineNodeOptions<S = unknown, C = unknown> {
  /** What a cluster that begins can never change, as JSON. */
  readonly settings: S;
  /** By the settings with which the cluster began, whatever this machine's are. */
  readonly node: (start: NodeStart, settings: S) => NodeOptions<C>;
  /** It cannot go on, and is started again by whoever supervises the process. */
  readonly fail: (error: Error) => void;
  /** It was taken out of the cluster, and is to end for good. */
  readonly leave: () => void;
}

/**
 * A node on a machine of its own. It finds out from the others whether their cluster begins, whether it has to join
 * first, or has lost its data; meanwhile it says so to the gateways, which have it repaired.
 */
export class MachineNode<S = unknown, C = unknown> {
  readonly #own: OwnProcess;
  readonly #directory: string;
  readonly #options: MachineNodeOptions<S, C>;
  #state: ReturnType<ServedProcess["report"]> = { isUp: false, reason: "it is starting" };
  #stop: () => Promise<unknown> = async () => {};

  constructor(own: OwnProcess, options: MachineNodeOptions<S, C>) {
    this.#own = own;
    this.#directory = join(own.file.data, own.id);
    this.#options = options;
  }

  /** Resolves when it can be asked how it is. `isRepaired`: the others know that its data is gone. */
  async start(isRepaired = false): Promise<void> {
    const nodes = KnownNodes.connect(transportOptions(this.#own));
    const { transport } = nodes;
    this.#stop = () => transport.stop();
    await transport.start();
    const served: ServedProcess = {
      report: () => this.#state,
      startAgain: () => void this.#startAgain().catch(this.#options.fail),
      leave: this.#options.leave,
    };
    serveProcess(served, this.#directory, transport);
    this.#enter(nodes, isRepaired).catch(this.#options.fail);
  }

  async stop(): Promise<void> {
    await this.#stop();
  }

  async #startAgain(): Promise<void> {
    const { damages = [] } = this.#state;
    if (damages.length === 0) return;
    this.#wait("it starts with what the others send");
    await pause(systemClock, ANSWER_MS, []);
    await this.#stop();
    for (const { folder } of damages) await putAside(join(this.#directory, folder));
    await this.start(true);
  }

  async #enter(nodes: KnownNodes, isRepaired: boolean): Promise<void> {
    const { id, file, log } = this.#own;
    const { transport } = nodes;
    const entry = await enterCluster(
      {
        directory: this.#directory,
        nodes: Object.keys(file.places.nodes),
        settings: this.#options.settings,
        onWait: (reason) => this.#wait(reason),
      },
      transport,
      systemClock,
    );
    const { founding } = entry;
    const others = () => nodes.ids().filter((other) => other !== id);
    const coordination = connectCoordination(others, transport);
    const founders = Object.keys(founding.births);
    const members = new MemberList(coordination, founders, file.places.nodes);
    members.onChange(({ formerIds }) => {
      nodes.update(members.addresses);
      if (formerIds.includes(id)) this.#options.leave();
    });
    members.start();
    const end = async (): Promise<void> => {
      await Promise.all([members.stop(), coordination.stop()]);
      await transport.stop();
    };
    this.#stop = end;

    if (entry.kind === "newcomer") {
      this.#wait(`it is no node of the cluster yet: quorate nodes add ${id}`);
      await members.until(({ nodeIds, change }) => [...nodeIds, change?.joins].includes(id));
    }
    const bootstrap = !isRepaired && (entry.kind === "founder" || entry.kind === "newcomer");
    const { node: optionsOf } = this.#options;
    const options = optionsOf(
      {
        ...{ nodeId: id, clusterId: file.cluster, directory: this.#directory, bootstrap },
        ...{ nodes: members.addresses, voters: founders },
        ...(file.keys !== undefined && { keys: file.keys }),
      },
      founding.settings as S,
    );
    // A member that has never entered had another disk when it did.
    const isMember = members.known.nodeIds.includes(id);
    const isLost = entry.kind === "lost" || (entry.kind === "newcomer" && isMember);
    if (isLost && !isRepaired) return this.#halt(this.#allParts(options), true);
    const node = await startNode(options, nodes);
    this.#stop = async () => {
      await Promise.all([members.stop(), coordination.stop()]);
      await node.stop();
    };
    if (node.damages.length > 0) return this.#halt(node.damages);
    node.onFailure(this.#options.fail);
    this.#state = { isUp: true };
    let elections: { readonly number: number; readonly group: string }[] = [];
    node.onLeads((group) => {
      elections = [...elections, { number: (elections.at(-1)?.number ?? 0) + 1, group }];
      elections = elections.slice(-KEPT_ELECTIONS);
      this.#state = { isUp: true, elections };
    });
    log.info("the node takes part");
    await members.until(({ nodeIds }) => nodeIds.includes(id));
    await entry.hasEntered();
  }

  #allParts({ shards, queue, replication = "multi-raft" }: NodeOptions<C>): readonly NodeDamage[] {
    return [...shards, COORDINATION, CONFIG, ...(queue ? [QUEUE] : [])].map((part) => {
      const folder = folderOf(part, replication);
      return { part, folder, file: join(this.#directory, folder), reason: "its data is gone" };
    });
  }

  #wait(reason: string): void {
    this.#state = { isUp: false, reason };
    this.#own.log.info(reason);
  }

  #halt(damages: readonly NodeDamage[], isLost = false): void {
    const reason = isLost
      ? "its data is gone: the others have to send it"
      : damagesInWords(damages);
    this.#state = { isUp: false, reason, damages, isLost };
    this.#own.log.error(reason);
  }
}
