import { type KeyValue, type KvClient, KvError, modRevision, put, utf8 } from "@quorate/kv";
import { type Clock, Listeners, pause, systemClock } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";
import type { MemberChange } from "../cluster-folder.ts";
import type { NodeAddresses } from "../known-nodes.ts";

/** The nodes of a cluster on several machines. */
export interface Members {
  /** Those that vote; while they change, still those from before. */
  readonly nodeIds: readonly string[];
  /** Nodes that were taken out: their names are never given again, so that nobody votes twice. */
  readonly formerIds: readonly string[];
  /** A change that was begun, and has not ended. */
  readonly change?: MemberChange;
  /** Where they listen, also one that is joining. */
  readonly addresses: NodeAddresses;
}

const KEY = "quorate/members";
const LOOK_EVERY_MS = 1_000;

/**
 * Who the nodes are, and where: kept in one of their own stores, so that all processes have the same list. Each looks
 * once a second; what it knew before, as from its configuration file, leads it there.
 */
export class MemberList {
  readonly #kv: Pick<KvClient, "get" | "transaction">;
  readonly #clock: Clock;
  readonly #listeners = new Listeners<[members: Members]>();
  readonly #ending = new AbortController();
  readonly #own: NodeAddresses;
  #known: Members;
  #revision = 0;
  #looking: Promise<void> | undefined;

  /**
   * @param founders the nodes of a cluster whose members never changed
   * @param addresses where nodes are, as this machine's file has it: that counts, so that machines can move
   */
  constructor(
    kv: Pick<KvClient, "get" | "transaction">,
    founders: readonly string[],
    addresses: NodeAddresses,
    { clock = systemClock }: { readonly clock?: Clock } = {},
  ) {
    this.#kv = kv;
    this.#own = addresses;
    this.#known = { nodeIds: founders, formerIds: [], addresses };
    this.#clock = clock;
  }

  /** As they were when they were last read. */
  get known(): Members {
    return this.#known;
  }

  /** Where the members listen, and whoever joins. */
  get addresses(): NodeAddresses {
    const { nodeIds, change, addresses } = this.#known;
    const all = { ...addresses, ...this.#own };
    const ids = new Set([...nodeIds, ...[change?.joins ?? []].flat()]);
    return Object.fromEntries([...ids].flatMap((id) => (all[id] ? [[id, all[id]]] : [])));
  }

  /** Resolves once the list is as it is wanted. */
  async until(isWanted: (members: Members) => boolean): Promise<void> {
    if (isWanted(this.#known)) return;
    await new Promise<void>((resolve) => {
      const stop = this.onChange((members) => {
        if (!isWanted(members)) return;
        stop();
        resolve();
      });
    });
  }

  /** Told at once of what is known, and of each change. */
  onChange(listener: (members: Members) => void): () => void {
    const unsubscribe = this.#listeners.add(listener);
    listener(this.#known);
    return unsubscribe;
  }

  /** Looks again and again, until it is stopped. */
  start(): void {
    this.#looking = this.#lookOn();
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await this.#looking;
  }

  /**
   * Reads what everybody has agreed on.
   *
   * @throws {KvError} as `KvClient.get`.
   */
  async read(): Promise<Members> {
    this.#take(await this.#kv.get(KEY));
    return this.#known;
  }

  /**
   * Changes the list for all processes.
   *
   * @throws {ClusterError} `not-ready`: somebody else has changed it, or it could not be written.
   */
  async keep(
    changed: Partial<Omit<Members, "change">> & { readonly change?: MemberChange | undefined },
  ): Promise<void> {
    const { change, ...rest } = { ...this.#known, ...changed };
    const members: Members = change ? { ...rest, change } : rest;
    const outcome = await this.#kv.transaction({
      compares: [modRevision(KEY, "=", this.#revision)],
      success: [put(KEY, JSON.stringify(members))],
      failure: [],
    });
    if (outcome.kind !== "committed") {
      throw new ClusterError("not-ready", `the list of nodes was not changed: ${outcome.reason}`);
    }
    if (!outcome.result.succeeded) {
      throw new ClusterError("not-ready", "another gateway is changing the nodes: try again");
    }
    this.#revision = outcome.result.revision;
    this.#tell(members);
  }

  async #lookOn(): Promise<void> {
    while (!this.#ending.signal.aborted) {
      try {
        this.#take(await this.#kv.get(KEY, { signal: this.#ending.signal }));
      } catch (error) {
        if (!(error instanceof KvError) && !this.#ending.signal.aborted) throw error;
      }
      await pause(this.#clock, LOOK_EVERY_MS, [this.#ending.signal]);
    }
  }

  #take(kept: KeyValue | undefined): void {
    if (!kept || kept.modRevision <= this.#revision) return;
    this.#revision = kept.modRevision;
    this.#tell(JSON.parse(utf8(kept.value)) as Members);
  }

  #tell(members: Members): void {
    this.#known = members;
    this.#listeners.emit(members);
  }
}
