/**
 * Exchanges storage IDs with the other voters, and carries out the decisions of
 * `core/admission-rules.ts`.
 */
import type { Random } from "@quorate/runtime";
import { type Transport, TransportError, type Unsubscribe } from "@quorate/transport";
import type { LogPosition } from "../core/entry.ts";
import { isOfLaterEra, outlived } from "../core/era.ts";
import { ReplicationError } from "../replication-error.ts";
import {
  decodeAnnouncement,
  decodeResponse,
  encodeAnnouncement,
  encodeResponse,
} from "./admission-messages.ts";
import {
  acceptPeer,
  decideAdmission,
  mayJoin,
  NO_STORAGE_ID,
  type Verdict,
  type VoterResponse,
} from "./core/admission-rules.ts";
import type { IdentityRecord } from "./identity-record.ts";

/** Describes how an algorithm distinguishes a first start from lost data. */
export interface FirstStart<Recovered> {
  /** The initial voters. */
  readonly voters: readonly string[];
  /** Whether the data belongs to a node that has never promised anything. */
  readonly isBlank: (recovered: Recovered) => boolean;
  /** The term in the data, or 0 if it has none. */
  readonly termOf: (recovered: Recovered) => number;
  /**
   * Whether to send the storage ID to the other voters. Return false if the algorithm has its own
   * way to give this node a vote.
   *
   * @default always true
   */
  readonly isTold?: (recovered: Recovered) => boolean;
  /** True if the node never had data, false if it did. If undefined, the other voters decide. */
  readonly bootstrap: boolean | undefined;
}

/** Maximum number of nodes that a joining node asks in addition to its `voters`. */
const MAX_CONTACTS = 256;

interface Parts {
  readonly record: IdentityRecord;
  readonly transport: Transport;
  /** The current voters, as far as this node knows. */
  readonly voters: () => readonly string[];
  /** The position of the configuration that `voters` comes from, if the algorithm reports it. */
  readonly configuredAt: () => LogPosition | undefined;
  /** Called when the node must stop. */
  readonly failed: (error: unknown) => void;
  /** Called for each storage ID that a node sends, which it does when it starts. */
  readonly announced: () => void;
  /** Called at a voter's first announcement, and at its first response. */
  readonly appeared: () => void;
  readonly protocol: string;
  readonly timeoutMs: number;
  /** Same as in `Evidence`. */
  readonly trustsBlankMajority: boolean;
  /** Whether this node has promised anything yet. */
  readonly hasData: () => boolean;
  readonly term: () => number;
  readonly clusterId: () => number | undefined;
  /** Lets the node continue without a vote. If undefined, a node that lost its data stops. */
  readonly withoutVote: (() => void) | undefined;
  /** Whether this node continues to run although `peer` is in a later era. */
  readonly isToleratedRival?: (peer: string) => boolean;
}

/** The facts about this node's data at startup. */
interface OwnData {
  readonly storageId: number;
  readonly term: number;
  /** Whether the node is known to have its data, or never to have had any. */
  readonly isTrusted: boolean;
  /** Whether the node sends its storage ID to the voters: the result of `FirstStart.isTold`. */
  readonly isAnnounced: boolean;
  /** Whether the node is blank, has `bootstrap: true`, and is not among its own voters. */
  readonly isJoining: boolean;
}

export class Admission {
  readonly #parts: Parts;
  readonly #own: OwnData;
  readonly #responses = new Map<string, VoterResponse>();
  readonly #inFlight = new Set<string>();
  /** The voters that have sent their storage ID since this node started. */
  readonly #announcers = new Set<string>();
  /** Nodes that a joining node has received messages from or learned about, because its `voters` may be outdated. */
  readonly #contacts = new Set<string>();
  /** The voters that each node reported while this node was joining. */
  readonly #reportedVoters = new Map<string, readonly string[]>();
  /** The nodes that `mayFollow` is checking, or has a positive result for. */
  readonly #outsiders = new Map<string, "pending" | "accepted">();
  readonly #unsubscribe: Unsubscribe;
  #isOpen = false;
  #verdict: Verdict = "undecided";
  /** The value of `#isVoter` at the last check, to detect that the node has become a voter. */
  #wasVoter: boolean;
  #isStopped = false;
  /** Set once a voter knows another storage ID, if the node then continues without its vote. */
  #isDisowned = false;

  constructor(parts: Parts, own: OwnData) {
    const { transport, protocol } = parts;
    this.#parts = parts;
    this.#own = own;
    this.#wasVoter = this.#isVoter;
    this.#unsubscribe = transport.onRequest(protocol, (from, bytes) => this.#respond(from, bytes));
    this.#evaluate();
    this.ask();
  }

  /**
   * Call it as soon as `voters` reports the stored configuration instead of the initial voters.
   * Otherwise a node that once joined would appear to become a voter again at every restart.
   */
  configurationLoaded(): void {
    this.#wasVoter = this.#isVoter;
  }

  /** Whether this node may participate. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether the node is known to have its data, or never to have had any. */
  get isTrusted(): boolean {
    return this.#own.isTrusted;
  }

  /** Whether this node and every other voter have been found without data. */
  get isNewCluster(): boolean {
    const isBlank = (voter: string): boolean => this.#responses.get(voter) === "blank";
    return this.#own.term === 0 && this.#others.every(isBlank);
  }

  /** Whether to process a message from `peer`. If not, a joining node sends `peer` its ID. */
  admits(peer: string): boolean {
    if (this.#isJoining) this.#contact([peer]);
    return this.#isOpen;
  }

  /**
   * Whether `peer`, which is not among this node's members, has accepted this node's storage ID. If
   * not, the ID is sent. A peer that knows another ID for an initial voter belongs to an earlier
   * cluster.
   */
  mayFollow(peer: string): boolean {
    const hasJoined = this.#parts.record.joinPosition.index > 0;
    if (hasJoined || this.#isDisowned || !this.#own.isAnnounced) return true;
    const state = this.#outsiders.get(peer);
    if (state === undefined) void this.#checkOutsider(peer);
    if (state === "accepted") this.#outsiders.delete(peer); // The gate remembers it.
    return state === "accepted";
  }

  /** Sends the storage ID to the voters that have not accepted it yet. Call it periodically. */
  ask(): void {
    if (this.#isDisowned || !this.#own.isAnnounced) return;
    this.#dropOutdatedIds();
    for (const other of this.#isJoining ? [...this.#others, ...this.#contacts] : this.#others) {
      const response = this.#responses.get(other);
      // A blank voter may have received data since, which matters while this node is waiting.
      const isDone = response === "has-data" || (response === "blank" && this.#isOpen);
      if (isDone || this.#inFlight.has(other)) continue;
      this.#inFlight.add(other);
      void this.#announce(other).finally(() => this.#inFlight.delete(other));
    }
  }

  explain(): string[] {
    if (this.#isOpen) return [];
    const { nodeId } = this.#parts.transport;
    const witnesses = this.#witnesses;
    if (witnesses.length > 0) {
      return [
        `${nodeId} has lost its data according to ${witnesses.join(", ")}. ` +
          "It does not vote unless the other voters confirm that it was removed and added again",
      ];
    }
    if (this.#isJoining) {
      const reported = [...this.#reportedVoters.values()].at(-1) ?? this.#others;
      const others = reported.filter((other) => this.#responses.get(other) !== "has-data");
      return [
        `${nodeId} cannot join until a majority of the voters has recorded its storage ID. ` +
          `It is waiting for ${others.join(", ")}`,
      ];
    }
    const silent = this.#others.filter((other) => !this.#responses.has(other));
    const advice = this.#parts.trustsBlankMajority
      ? ""
      : ". If it has never run, `bootstrap: true` lets it vote without them";
    return [
      `${nodeId} has no data and does not vote yet: ${silent.join(", ")} must say whether it had ` +
        `data before. Start them, or check that they are reachable${advice}`,
    ];
  }

  stop(): void {
    this.#isStopped = true;
    this.#unsubscribe();
  }

  get #others(): readonly string[] {
    const { voters, transport } = this.#parts;
    return voters().filter((voter) => voter !== transport.nodeId);
  }

  /** Whether a joining node still waits for a majority of the voters that some node reported. */
  get #isJoining(): boolean {
    if (!this.#own.isJoining || this.#isOpen) return false;
    return ![...this.#reportedVoters.values()].some((voters) => mayJoin(voters, this.#responses));
  }

  get #isVoter(): boolean {
    return this.#parts.voters().includes(this.#parts.transport.nodeId);
  }

  /**
   * A node that becomes a voter again may have missed the replacement of other voters, and would
   * accuse them of having lost their data. It drops their IDs, and requests them again.
   */
  #dropOutdatedIds(): void {
    const { record, failed } = this.#parts;
    const wasVoter = this.#wasVoter;
    this.#wasVoter = this.#isVoter;
    if (wasVoter || !this.#wasVoter) return;
    for (const peer of this.#responses.keys()) {
      if (record.peer(peer).storageId !== NO_STORAGE_ID) this.#responses.delete(peer);
    }
    record.dropPeers().catch(failed);
  }

  #contact(peers: readonly string[]): void {
    const { size } = this.#contacts;
    for (const peer of peers) if (this.#contacts.size < MAX_CONTACTS) this.#contacts.add(peer);
    if (this.#contacts.size > size) this.ask();
  }

  /** Omits nodes that are only contacts, because quorums are counted among this node's voters. */
  get #voterResponses(): ReadonlyMap<string, VoterResponse> {
    const others = this.#others;
    return new Map(
      [...this.#responses].filter(([peer]) => !this.#contacts.has(peer) || others.includes(peer)),
    );
  }

  /** The voters that know another storage ID for this node. */
  get #witnesses(): readonly string[] {
    return [...this.#voterResponses]
      .filter(([, response]) => response === "knows-other")
      .map(([voter]) => voter);
  }

  #send(to: string, flags: { isConfirmed: boolean; needsStorageId: boolean }): Promise<Uint8Array> {
    const { transport, protocol, timeoutMs, clusterId, record } = this.#parts;
    const request = encodeAnnouncement({
      storageId: this.#own.storageId,
      term: this.#own.term,
      clusterId: clusterId() ?? 0,
      isJoining: this.#isJoining,
      // `term()` is 0 during the first call, while the node is still starting.
      currentTerm: Math.max(this.#own.term, this.#parts.term()),
      joinIndex: record.joinPosition.index,
      ...flags,
    });
    return transport.request(to, protocol, request, { timeoutMs });
  }

  async #checkOutsider(peer: string): Promise<void> {
    this.#outsiders.set(peer, "pending");
    let isAccepted: boolean;
    try {
      // `isConfirmed` would make the peer replace the ID that it knows. The confirmation may come
      // from a new cluster, which must not overrule a survivor of the earlier one.
      const reply = await this.#send(peer, { isConfirmed: false, needsStorageId: false });
      isAccepted = decodeResponse(reply).response !== "knows-other";
    } catch (error) {
      isAccepted = hasNoHandler(error);
    }
    if (isAccepted) this.#outsiders.set(peer, "accepted");
    else this.#outsiders.delete(peer);
  }

  async #announce(other: string): Promise<void> {
    const { transport, record, withoutVote, failed } = this.#parts;
    const isIdMissing = (): boolean =>
      record.hasMet(other) && record.peer(other).storageId === NO_STORAGE_ID;
    const needsStorageId = isIdMissing();
    const isConfirmed = this.#verdict === "confirmed";
    let reply: ReturnType<typeof decodeResponse>;
    try {
      reply = decodeResponse(await this.#send(other, { isConfirmed, needsStorageId }));
    } catch (error) {
      // A node that sends consensus messages but has no handler does not record storage IDs.
      const isSender = this.#contacts.has(other) && this.#reportedVoters.size === 0;
      if (this.#isStopped || !isSender || !hasNoHandler(error)) return; // `ask` retries.
      this.#reportedVoters.set(other, []);
      return this.#evaluate();
    }
    const { response, configuration } = reply;
    if (configuration && !this.#isStopped && !this.#parts.hasData()) {
      try {
        await record.advanceJoinPosition(configuration.position);
      } catch (error) {
        return failed(error);
      }
    }
    if (this.#isStopped || response === undefined) return;
    if (response === "outlived" && this.#parts.isToleratedRival?.(other)) return;
    if (response === "outlived") return failed(outlived(transport.nodeId, other));
    if (response === "knows-other" && record.canDisown && withoutVote) return this.#disown();
    // The peer's ID was dropped while this request was in flight. `ask` must still request it.
    if (isIdMissing() && !needsStorageId) return;
    const isFirst = !this.#responses.has(other);
    this.#responses.set(other, response);
    if (response === "blank" && this.#own.term === 0) record.isBootstrapping = true;
    if (this.#isJoining && response === "has-data") {
      const voters = configuration?.voters ?? [];
      this.#reportedVoters.set(other, voters);
      this.#contact(voters);
    }
    this.#evaluate();
    if (isFirst) this.#parts.appeared();
  }

  async #disown(): Promise<void> {
    const { record, withoutVote, failed } = this.#parts;
    if (this.#isDisowned) return;
    this.#isDisowned = true;
    try {
      await record.disown();
    } catch (error) {
      return failed(error);
    }
    withoutVote?.();
    this.#isOpen = true;
  }

  #evaluate(): void {
    this.#verdict = decideAdmission(this.#verdict, {
      others: this.#others,
      responses: this.#voterResponses,
      isTrusted: this.#own.isTrusted,
      trustsBlankMajority: this.#parts.trustsBlankMajority,
    });
    if (this.#verdict === "undecided") return;
    this.#isOpen =
      this.#verdict === "confirmed" || (this.#verdict === "admitted" && !this.#isJoining);
    if (this.#verdict !== "data-lost") return;
    const reason = `${this.#witnesses.join(", ")} recorded another storage ID for it`;
    this.#parts.failed(dataLost(this.#parts.transport.nodeId, reason));
  }

  async #respond(from: string, bytes: Uint8Array): Promise<Uint8Array> {
    const { record, hasData, voters, configuredAt, transport, failed } = this.#parts;
    const announcement = decodeAnnouncement(bytes);
    const { term, currentTerm, clusterId, isJoining } = announcement;
    if (clusterId !== 0 && clusterId !== (this.#parts.clusterId() ?? clusterId)) {
      const message = `${from} belongs to another cluster than ${transport.nodeId}`;
      throw new ReplicationError("wrong-directory", message);
    }
    // This ID is not recorded, so the node can return with an empty directory.
    if (term > 0 && isOfLaterEra(this.#parts.term(), term)) return encodeResponse("outlived");
    // The IDs that this node recorded before a recovery say nothing about the recovered cluster.
    if (this.#parts.term() > 0 && isOfLaterEra(currentTerm, this.#parts.term())) {
      throw outlived(transport.nodeId, from);
    }
    this.#dropOutdatedIds();
    if (announcement.needsStorageId) this.#responses.delete(from);
    const known = record.peer(from);
    const configuration = { index: configuredAt()?.index ?? 0, hasPeer: voters().includes(from) };
    const accepted = acceptPeer(known, announcement, configuration);
    if (!accepted) return encodeResponse("knows-other");
    // The peer's record of this node's ID was lost with its old data, so it must be sent again.
    if (accepted.storageId !== known.storageId && record.hasMet(from)) this.#responses.delete(from);
    const durable = record.setPeer(from, accepted);
    durable.catch(failed);
    await durable;
    this.#noteAnnouncement(from);
    const response = hasData() ? "has-data" : "blank";
    if (voters().includes(from)) return encodeResponse(response);
    const position = configuredAt() ?? { term: 0, index: 0 };
    return encodeResponse(response, { position, voters: isJoining ? voters() : [] });
  }

  /** A voter that has just started could not respond before, so it is asked again at once. */
  #noteAnnouncement(from: string): void {
    if (this.#isStopped) return;
    this.#parts.announced();
    if (this.#announcers.has(from) || !this.#others.includes(from)) return;
    this.#announcers.add(from);
    this.ask();
    this.#parts.appeared();
  }
}

/**
 * Runs the checks that need no other node, and creates the storage ID if there is none. Resolves to
 * a function that starts the admission, or to `undefined` if the storage cannot record IDs, in
 * which case lost data goes undetected.
 *
 * @throws {ReplicationError} `data-lost`.
 */
export async function prepareAdmission<Recovered>(
  { bootstrap, isBlank, termOf, isTold = () => true }: Omit<FirstStart<Recovered>, "voters">,
  recovered: Recovered,
  parts: Omit<Parts, "record" | "hasData"> & {
    readonly record: IdentityRecord | undefined;
    readonly random: Random;
  },
): Promise<(() => Admission) | undefined> {
  const { record, transport, random, term } = parts;
  const hadData = !isBlank(recovered);
  // A blank node with a storage ID has started on this disk before, and has promised nothing yet.
  const isEmpty = !hadData && record?.storageId === undefined;
  const isAnnounced = isTold(recovered);
  if (isEmpty && isAnnounced && bootstrap === false) {
    throw dataLost(transport.nodeId, "its directory is empty and `bootstrap` is false");
  }
  if (!record) return undefined;
  // A node without data may now be joining another cluster.
  if (!hadData) await record.clearJoinPosition();
  const own: OwnData = {
    storageId: await record.ensureStorageId(random),
    term: termOf(recovered),
    isTrusted: hadData || bootstrap === true || !isAnnounced,
    isAnnounced,
    isJoining:
      !hadData && isAnnounced && bootstrap === true && !parts.voters().includes(transport.nodeId),
  };
  const hasData = (): boolean => hadData || term() > 0;
  return () => new Admission({ hasData, ...parts, record }, own);
}

function hasNoHandler(error: unknown): boolean {
  return error instanceof TransportError && error.code === "no-handler";
}

function dataLost(nodeId: string, reason: string): ReplicationError {
  return new ReplicationError(
    "data-lost",
    `${nodeId} has lost its data (${reason}). If it voted again, acknowledged commands could be lost. ` +
      "Give it the disk or directory that it had, or remove it from the cluster and add it again. " +
      "The other voters continue as long as they are a majority",
  );
}
