import {
  createKvClient,
  type KeyValue,
  type KvClient,
  KvError,
  modRevision,
  put,
  utf8,
} from "@quorate/kv";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { ClusterError } from "../../cluster-error.ts";
import type { AddedStores, MemberChange } from "../cluster-directory.ts";
import type { NodeAddresses } from "../known-nodes.ts";
import { NAMES, parseMessage, type Shape } from "../json-message.ts";
import { fetchStanding } from "../node-votes.ts";
import { CONFIG } from "../shared-config.ts";
import { ADDED_QUEUE } from "../part-list.ts";
import { participantsOf } from "../plan-change.ts";

/** The membership of a multi-machine cluster. */
export interface Members {
  /** The voting members. During a membership change, the members from before it. */
  readonly nodeIds: readonly string[];
  /** Removed nodes. Their names are never reused, so that no name can vote twice. */
  readonly formerIds: readonly string[];
  /** The membership change in progress, if any. */
  readonly change?: MemberChange;
  /** The addresses of the members and of any joining node. */
  readonly addresses: NodeAddresses;
  /** They are stored with the members, so that no membership change can overlook one. */
  readonly addedStores?: AddedStores;
}

/**
 * Returns the stores to add to a cluster, given the settings that it was created with and the
 * stores that were added since. It is called again if it throws a `KvError`.
 */
export type LaterShards<S> = (
  settings: S,
  added: readonly string[],
  clientOf: (store: string) => Pick<KvClient, "range">,
) => readonly string[] | Promise<readonly string[]>;

const MEMBERS: Shape<Members> = {
  nodeIds: NAMES,
  formerIds: NAMES,
  addresses: is.object(),
  addedStores: is.optional(is.object()),
};

const KEY = "quorate/members";
const POLL_INTERVAL_MS = 1_000;

/**
 * The membership list, stored in the coordination store so that all processes agree on it. Each
 * process polls it once per second, starting from the addresses in its cluster file.
 */
export class MemberList implements AsyncDisposable {
  readonly #kv: Pick<KvClient, "get" | "transaction">;
  readonly #clock: Clock;
  readonly #transport: Transport | undefined;
  readonly #founders: readonly string[];
  readonly #listeners = new Listeners<[members: Members]>();
  readonly #stopping = new AbortController();
  readonly #fileAddresses: NodeAddresses;
  #known: Members;
  /** The `modRevision` of `#known`, or 0 until a stored list is seen. It never decreases. */
  #revision = 0;
  #polling: Promise<void> | undefined;
  #onRead!: () => void;
  /** Resolves once polling has read the list. Until then, `known` has only the initial nodes. */
  readonly firstRead: Promise<void> = new Promise((resolve) => (this.#onRead = resolve));

  /**
   * @param founders the initial nodes, which are the members until the first change
   * @param addresses the addresses in this machine's cluster file. They override the stored ones,
   *   so that nodes can move to new addresses.
   */
  constructor(
    kv: Pick<KvClient, "get" | "transaction">,
    founders: readonly string[],
    addresses: NodeAddresses,
    {
      clock = systemClock,
      transport,
    }: { readonly clock?: Clock; readonly transport?: Transport } = {},
  ) {
    this.#kv = kv;
    this.#fileAddresses = addresses;
    this.#known = { nodeIds: founders, formerIds: [], addresses };
    this.#clock = clock;
    this.#transport = transport;
    this.#founders = founders;
  }

  /** The membership as last read. */
  get known(): Members {
    return this.#known;
  }

  /** The addresses of the members and of any node that is joining or leaving. */
  get addresses(): NodeAddresses {
    const { nodeIds, addresses } = this.#known;
    // A file that omits an initial node is newer than the initial list, whose nodes may all be gone.
    const isOutdated = this.#revision === 0 && nodeIds.some((id) => !this.#fileAddresses[id]);
    if (isOutdated) return this.#fileAddresses;
    const all = { ...addresses, ...this.#fileAddresses };
    const ids = participantsOf(this.#known);
    return Object.fromEntries(ids.flatMap((id) => (all[id] ? [[id, all[id]]] : [])));
  }

  /** Resolves once the membership satisfies `isWanted`. */
  async until(isWanted: (members: Members) => boolean): Promise<void> {
    if (isWanted(this.#known)) return;
    await new Promise<void>((resolve) => {
      const stop = this.#listeners.add((members) => {
        if (!isWanted(members)) return;
        stop();
        resolve();
      });
    });
  }

  /** Calls `listener` immediately and after each change. Returns a function that unsubscribes. */
  onChange(listener: (members: Members) => void): () => void {
    const unsubscribe = this.#listeners.add(listener);
    listener(this.#known);
    return unsubscribe;
  }

  /**
   * Starts polling.
   *
   * @param toAdd Called after the first read, with the stores that the list has. Those in its
   *   result that the list lacks are added as soon as possible.
   */
  start<S>(settings?: S, toAdd?: LaterShards<S>): void {
    this.#polling = this.#poll(async () => (toAdd ? this.#storesToAdd(settings as S, toAdd) : []));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#polling;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Reads the current membership with a linearizable read.
   *
   * @throws {KvError} if the store is unavailable.
   */
  async read(): Promise<Members> {
    this.#applyStored(await this.#kv.get(KEY));
    return this.#known;
  }

  /**
   * Stores a change to the list, unless another process has changed it since the last read.
   *
   * @throws {ClusterError} `not-ready` on a conflict, or if the write was not confirmed.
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
      const result = outcome.kind === "unknown" ? "may or may not have been" : "was not";
      throw new ClusterError("not-ready", `the list of nodes ${result} changed: ${outcome.reason}`);
    }
    if (!outcome.result.succeeded) {
      throw new ClusterError("not-ready", "another gateway is changing the nodes: try again");
    }
    // A poll may have seen this change, and a later one, in the meantime.
    if (outcome.result.revision <= this.#revision) return;
    this.#revision = outcome.result.revision;
    this.#publish(members);
  }

  async #storesToAdd<S>(settings: S, toAdd: LaterShards<S>): Promise<readonly string[]> {
    await using clients = new AsyncDisposableStack();
    const transport = this.#transport!;
    const nodes = (): string[] => Object.keys(this.addresses);
    const clientOf = (store: string): KvClient =>
      clients.use(createKvClient({ nodes, store }, { transport, clock: this.#clock }));
    return await toAdd(settings, Object.keys(this.#known.addedStores ?? {}), clientOf);
  }

  async #poll(toAdd: () => Promise<readonly string[]>): Promise<void> {
    let stores: readonly string[] | undefined;
    while (!this.#stopping.signal.aborted) {
      try {
        this.#applyStored(await this.#kv.get(KEY, { signal: this.#stopping.signal }));
        stores ??= await toAdd();
        this.#onRead();
        await this.#addStores(stores.filter((name) => name !== ADDED_QUEUE));
        if (stores.includes(ADDED_QUEUE)) await this.#addQueue();
      } catch (error) {
        const isTransient =
          error instanceof KvError || (error instanceof ClusterError && error.code === "not-ready");
        if (!isTransient && !this.#stopping.signal.aborted) throw error;
      }
      await pause(this.#clock, POLL_INTERVAL_MS, [this.#stopping.signal]);
    }
  }

  /** Waits for a membership change to end, so that a new store starts with the right voters. */
  async #addStores(stores: readonly string[]): Promise<void> {
    const { nodeIds: voters, change, addedStores = {} } = this.#known;
    const missing = stores.filter((name) => !Object.hasOwn(addedStores, name));
    if (change || missing.length === 0) return;
    const added = Object.fromEntries(missing.map((name) => [name, { voters }]));
    await this.keep({ addedStores: { ...addedStores, ...added } });
  }

  /**
   * Adds the queue, in the first poll in which every member responds. If a node's own options have
   * already started the queue, its initial voters are the founders, and must be recorded as such.
   */
  async #addQueue(): Promise<void> {
    const known = this.#known;
    const { nodeIds, change, addedStores } = known;
    if (change || addedStores?.[ADDED_QUEUE]) return;
    const requests = nodeIds.map((id) => fetchStanding(this.#transport!, id, CONFIG));
    const reports = await Promise.all(requests).catch(() => undefined);
    if (!reports || this.#known !== known) return;
    const voters = reports.some(({ parts }) => parts?.queue) ? this.#founders : nodeIds;
    await this.keep({ addedStores: { ...addedStores, [ADDED_QUEUE]: { voters } } });
  }

  #applyStored(stored: KeyValue | undefined): void {
    if (!stored || stored.modRevision <= this.#revision) return;
    this.#revision = stored.modRevision;
    this.#publish(parseMessage<Members>("the member list", utf8(stored.value), MEMBERS));
  }

  #publish(members: Members): void {
    this.#known = members;
    this.#listeners.emit(members);
  }
}
