import { type Clock, pause } from "@quorate/runtime";
import type { AntiEntropy } from "./anti-entropy.ts";
import type { ClusterIdentity } from "./cluster-identity.ts";
import { decode, encode } from "./codec.ts";
import { encodedBytes, fillPage, type PageLimit } from "./core/page.ts";
import { majorityOf } from "./core/recovery.ts";
import { countedBytes } from "./core/replica.ts";
import type { SeenState } from "./core/seen.ts";
import { type Change, find } from "./core/versions.ts";
import { packChanges, withoutValues } from "./encoded-changes.ts";
import { LeaderlessError } from "./leaderless-error.ts";
import {
  type Accepts,
  type CopyRequest,
  parseOrigin,
  parseRequest,
  type Request,
  type StatusResponse,
  type WriteRequest,
  type WriteResponse,
} from "./protocol.ts";
import { MAX_TRANSFER_MS, type RemoteNodes } from "./remote-nodes.ts";
import type { StoredReplica } from "./stored-replica.ts";

/** A key with this many siblings accepts only writes that replace some of them. */
const MAX_SIBLINGS = 1_000;
const EMPTY = new Uint8Array(0);

interface Limits {
  readonly maxBytes: number;
  readonly maxValues: number;
  readonly pageBytes: number;
}

interface Dependencies {
  readonly stored: StoredReplica;
  readonly remote: RemoteNodes;
  readonly antiEntropy: AntiEntropy;
  readonly identity: ClusterIdentity;
  readonly clock: Clock;
}

/** Handles the requests of clients and peers. */
export class RequestHandler {
  readonly #limits: Limits;
  readonly #stored: StoredReplica;
  readonly #remote: RemoteNodes;
  readonly #antiEntropy: AntiEntropy;
  readonly #identity: ClusterIdentity;
  readonly #clock: Clock;

  constructor(limits: Limits, { stored, remote, antiEntropy, identity, clock }: Dependencies) {
    this.#limits = limits;
    this.#stored = stored;
    this.#remote = remote;
    this.#antiEntropy = antiEntropy;
    this.#identity = identity;
    this.#clock = clock;
  }

  /** @throws {LeaderlessError} `invalid-data` if the request is malformed. Nothing is changed. */
  async handle(from: string, message: Uint8Array): Promise<Uint8Array> {
    const fields = decode(message);
    const request = parseRequest(fields, from);
    // The sender of a request from another store learns that from the origin of the response.
    const isAccepted = this.#identity.accepts(from, parseOrigin(fields));
    const response = isAccepted ? await this.#respond(from, request) : {};
    // A node that is alone gets its ID with its first write.
    if (request.kind === "write" || request.kind === "take") this.#identity.createIfDue();
    return encode(
      { ...response, ...this.#identity.origin },
      "deflate" in request && request.deflate,
    );
  }

  #respond(from: string, request: Request): object | Promise<object> {
    const stored = this.#stored;
    switch (request.kind) {
      case "get":
        return this.#get(request.key, request);
      case "write":
        return stored.whenWritable(() => this.#write(request));
      case "take":
        return stored.whenWritable(() => this.#take(request.changes));
      case "missing":
        return this.#missing(from, request.seen, request);
      case "copy":
        return request.keysOnly ? this.#keys(request) : this.#copy(from, request);
      case "value":
        return this.#value(request);
      case "status":
        return this.#status(from, request.isEmpty);
    }
  }

  #get(key: string, accepts: Accepts): object {
    const versions = this.#stored.replica.get(key);
    const isOversized = this.#isOversized({ key, dots: [], versions }, accepts);
    return {
      siblings: isOversized ? withoutValues(versions.siblings) : versions.siblings,
      context: versions.context,
      recovering: this.#stored.isRecovering || undefined,
    };
  }

  #value({ key, dot, offset, maxBytes = Infinity }: Request & { readonly kind: "value" }): object {
    const value = find(this.#stored.replica.get(key), dot)?.value;
    if (!value || offset === undefined) return { value };
    const end = offset + Math.min(maxBytes, this.#limits.pageBytes);
    return { value: value.subarray(offset, end), length: value.length };
  }

  async #write(request: WriteRequest): Promise<WriteResponse> {
    const { key, value, context, needsMajority, timeoutMs } = request;
    const { peers } = this.#remote;
    const copies = Math.max(request.copies, needsMajority ? majorityOf(peers.length + 1) : 1);
    const change = this.#stored.replica.prepareWrite(key, value, context);
    const rejection = value && this.#checkLimits(change);
    if (rejection) return rejection;
    let durable = 0;
    const { promise: enough, resolve: onEnough } = Promise.withResolvers<void>();
    const count = (): void => {
      if (++durable >= copies) onEnough();
    };
    const remote = peers.map((peer) => this.#remote.replicate(peer, [change], { timeoutMs }));
    const local = this.#stored.apply([change]);
    const all = Promise.all([local, ...remote].map((write) => write.then(count, () => {})));
    await pause(this.#clock, timeoutMs, [], Promise.race([enough, all]));
    return { kind: "written", copies: durable };
  }

  /** A write that does not grow a full node is accepted. Deletions are never checked. */
  #checkLimits(change: Change): WriteResponse | undefined {
    const { replica } = this.#stored;
    const { key, versions } = change;
    const { siblings } = versions;
    if (encodedBytes(change) > this.#remote.maxMessageBytes) {
      const alone = { ...change, versions: { ...versions, siblings: siblings.slice(-1) } };
      return { kind: "full", isTooLarge: encodedBytes(alone) > this.#remote.maxMessageBytes };
    }
    const before = replica.get(key).siblings;
    const addedValues = siblings.length - before.length;
    const addedBytes = countedBytes(key, siblings) - countedBytes(key, before);
    const isFull =
      siblings.length > MAX_SIBLINGS ||
      (addedValues > 0 && replica.valueCount + addedValues > this.#limits.maxValues) ||
      (addedBytes > 0 && replica.bytes + addedBytes > this.#limits.maxBytes);
    return isFull ? { kind: "full" } : undefined;
  }

  /**
   * Stores writes that a peer or a read repair sends. The limits do not apply here: another node
   * may already have acknowledged them.
   */
  async #take(changes: readonly Change[]): Promise<object> {
    await Promise.all(changes.map((change) => this.#stored.apply([change])));
    return {};
  }

  /** Returns a page of the writes that a peer has not seen, or none if it needs a full copy. */
  #missing(from: string, seen: SeenState, accepts: Accepts): object {
    const { replica, isRecovering } = this.#stored;
    this.#antiEntropy.recordPeerClock(from, seen.upTo);
    const page = replica.missing(seen, this.#pageLimit(accepts));
    if (!page) this.#antiEntropy.recordCopyRequest(from, "start");
    return {
      seen: replica.seen,
      changes: page && this.#pack(page.changes, accepts),
      isLast: page?.isLast,
      incarnation: replica.actor,
      evictions: replica.evictions,
      recovering: isRecovering,
    };
  }

  async #copy(from: string, request: CopyRequest): Promise<object> {
    const { replica } = this.#stored;
    const isFirst = request.after === "" && !request.resume;
    const keys = replica.scan(isFirst ? undefined : request.after);
    const page = fillPage(keys, this.#pageLimit(request));
    const response = {
      changes: this.#pack(page.changes, request),
      isLast: page.isLast,
      incarnation: replica.actor,
      evictions: replica.evictions,
      clock: replica.clock,
    };
    this.#antiEntropy.recordCopyRequest(from, page.isLast ? "end" : "page");
    // Flush first. A page carries no dots (write IDs) for the receiver to record as seen, so if a
    // crash lost one of its writes here, the receiver would not pass that write on to other nodes.
    const { diskTimeoutMs = MAX_TRANSFER_MS } = request;
    const flushed = this.#stored.flush();
    const expiry = pause(this.#clock, diskTimeoutMs, [], flushed).then(() => {
      throw new LeaderlessError(
        "interrupted",
        `the disk did not respond within ${diskTimeoutMs} ms`,
      );
    });
    await Promise.race([flushed, expiry]);
    return response;
  }

  #keys(request: CopyRequest): object {
    const { replica } = this.#stored;
    const keys = withEmptyValues(replica.scan(request.resume ? request.after : undefined));
    const { changes, isLast } = fillPage(keys, this.#pageLimit(request));
    const { actor: incarnation, clock } = replica;
    return { changes: packChanges(changes, false), isLast, incarnation, clock };
  }

  #status(from: string, isEmpty: boolean): StatusResponse {
    if (isEmpty) this.#antiEntropy.recordEmptyPeer(from, true);
    const { replica, isRecovering: recovering } = this.#stored;
    const { actor: incarnation, seen, size } = replica;
    return { incarnation, recovering, seen, size };
  }

  /** A page fills at most half of a message, which leaves room for the node's vector clock. */
  #pageLimit(accepts: Accepts): PageLimit {
    return { maxBytes: Math.min(this.#limits.pageBytes, this.#messageLimit(accepts) / 2) };
  }

  #pack(changes: readonly Change[], accepts: Accepts): readonly object[] {
    const [first] = changes;
    return packChanges(changes, first && this.#isOversized(first, accepts));
  }

  /** Whether to omit a key's values. Writes at different nodes can add up to any size. */
  #isOversized(change: Change, accepts: Accepts): boolean {
    return encodedBytes(change) > this.#messageLimit(accepts) / 2;
  }

  #messageLimit({ maxBytes }: Accepts): number {
    return Math.min(maxBytes, this.#remote.maxMessageBytes);
  }
}

function* withEmptyValues(changes: Iterable<Change>): Generator<Change> {
  for (const { key, dots, versions } of changes) {
    const siblings = versions.siblings.map(({ dot }) => ({ dot, value: EMPTY }));
    yield { key, dots, versions: { siblings, context: versions.context } };
  }
}
