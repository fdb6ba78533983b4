import type { Clock } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { type Transport, TransportError } from "@quorate/transport";
import { type Ballot, higherBallot } from "../../core/ballot.ts";
import { MAX_NODES } from "../../core/quorum/node-set.ts";
import type { Admission } from "../../driver/admission.ts";
import { PaxosError } from "../../paxos-error.ts";
import { decodeConfig, encodeConfig } from "../core/codec/config-codec.ts";
import type { Current, Decision } from "../core/operation.ts";
import type { RegisterOutcome } from "../core/outcome.ts";
import { CONFIG_KEY, type Member, nodesOf, type RegisterConfig } from "../core/register-config.ts";
import type { ChangeDeadline } from "./change-deadline.ts";
import type { KeyCopy } from "./key-copy.ts";
import {
  decodeDescription,
  decodeHello,
  decodeKeys,
  type Description,
  encodeMemberRequest,
  type Hello,
} from "./member-protocol.ts";

/** The node's services that a membership change uses. */
export interface MemberChangeParts {
  readonly transport: Transport;
  readonly protocol: string;
  readonly clock: Clock;
  readonly maxOperations: number;
  readonly config: () => RegisterConfig;
  readonly admission: Pick<Admission, "trusts" | "mismatch">;
  readonly deadline: ChangeDeadline;
  /** Returns the copy for a joint configuration, with the progress of earlier calls. */
  readonly copyOf: (config: RegisterConfig) => KeyCopy;
  /** Runs a `copy` operation, until the deadline. */
  readonly rewrite: (key: string) => Promise<RegisterOutcome<undefined>>;
  /** Runs a write operation, with the node's default timeout. */
  readonly write: <R>(
    key: string,
    decide: (current: Current) => Decision<R>,
  ) => Promise<RegisterOutcome<R>>;
  /** Adopts a decided configuration and announces it to `nodes`. */
  readonly adopt: (config: RegisterConfig, nodes: readonly string[]) => void;
  /** Returns the reason why the caller no longer waits, if any. */
  readonly cancellation: () => "stopped" | "aborted" | "timeout" | undefined;
}

const REQUEST_TIMEOUT_MS = 1_000;
const RETRY_DELAY_MS = 50;
/**
 * Time that a majority of the new members has to become reachable before the change is rejected.
 */
const REACHABILITY_TIMEOUT_MS = 3_000;

/**
 * Coordinates a membership change (CASPaxos, §2.3) in three steps:
 *
 * 1. Decide a joint configuration, in which the old and the new members must both agree.
 * 2. Write every key again, which copies it to the new members.
 * 3. Decide the configuration of the new members alone.
 *
 * Each decision is a compare-and-set on the register itself, under the current quorums. Concurrent
 * coordinators therefore cannot conflict, and any node can resume the change after a crash.
 * Acceptors ignore other epochs, so no proposer can succeed with outdated quorums.
 */
export class MemberChange {
  readonly #parts: MemberChangeParts;
  readonly #target: readonly string[];
  /** The latest `hello` response of each node queried, or undefined if it did not respond. */
  readonly #hellos = new Map<string, Hello | undefined>();
  /** The time since which a majority of the new members has been unreachable. */
  #noQuorumSinceMs: number | undefined;
  /** Whether a configuration was proposed. From then on, the change cannot be `rejected`. */
  #hasProposed = false;

  constructor(parts: MemberChangeParts, target: readonly string[]) {
    this.#parts = parts;
    this.#target = target;
  }

  /** Resolves when the members equal the target, or the change is rejected or canceled. */
  async run(): Promise<RegisterOutcome<readonly string[]>> {
    for (;;) {
      const reason = this.#parts.cancellation();
      if (reason) return { kind: "unknown", reason };
      const config = await this.#current();
      const next =
        config &&
        (await this.#nextOf(config).catch((error: unknown) => {
          throw this.#hasProposed ? markMaybeApplied(error) : error;
        }));
      if (next === "done") {
        return { kind: "committed", result: config!.members.map(({ node }) => node) };
      }
      if (next === "unavailable") return { kind: "rejected", reason: next };
      if (next) await this.#decide(config, next);
      else await this.#pause();
    }
  }

  explain(): string[] {
    const unreachable = [...this.#hellos].filter(([, hello]) => !hello).map(([node]) => node);
    return unreachable.length > 0 ? [`changeMembers cannot reach ${unreachable.join(", ")}`] : [];
  }

  /** Reads the decided configuration, which a crashed coordinator may not have announced. */
  async #current(): Promise<RegisterConfig | undefined> {
    const outcome = await this.#parts.write(CONFIG_KEY, ({ value }) => ({
      kind: "keep",
      result: value,
    }));
    if (outcome.kind !== "committed") return undefined;
    const known = this.#parts.config();
    const decided = outcome.result && decodeConfig(outcome.result);
    if (!decided || decided.epoch <= known.epoch) return known;
    this.#parts.adopt(decided, [...nodesOf(known), ...nodesOf(decided)]);
    return decided;
  }

  /** Returns the next configuration to decide, or undefined if the step must be retried. */
  async #nextOf(
    config: RegisterConfig,
  ): Promise<RegisterConfig | "done" | "unavailable" | undefined> {
    const { epoch, members, next, forgotten } = config;
    if (next) {
      const fence = await this.#copyAll(config);
      return (
        fence && {
          epoch: epoch + 1,
          members: next,
          next: undefined,
          forgotten: higherBallot(forgotten, fence),
        }
      );
    }
    this.#hellos.clear();
    const wanted = await this.#wanted(config);
    if (!wanted) return undefined;
    const isChanged = (member: Member): boolean =>
      wanted.some(({ node, storageId }) => node === member.node && storageId !== member.storageId);
    // A node that lost its data is first removed, and then added as a new member.
    const kept = members.filter((member) => !isChanged(member));
    const step = kept.length < members.length ? kept : wanted;
    if (step.length === 0) {
      throw new PaxosError(
        "invalid-option",
        "cannot change the members: all of them have lost their data",
      );
    }
    if (isSame(step, members)) return "done";
    const joint = { epoch: epoch + 1, members, next: step, forgotten };
    if (nodesOf(joint).length > MAX_NODES) {
      throw new PaxosError(
        "invalid-option",
        `the old and new members together are ${nodesOf(joint).length} nodes, more than ` +
          `${MAX_NODES}; change them in smaller steps`,
      );
    }
    if (await this.#hasReachableQuorum(step)) {
      this.#noQuorumSinceMs = undefined;
      return joint;
    }
    const nowMs = this.#parts.clock.now();
    this.#noQuorumSinceMs ??= nowMs;
    const isOverdue = nowMs - this.#noQuorumSinceMs >= REACHABILITY_TIMEOUT_MS;
    return isOverdue && !this.#hasProposed ? "unavailable" : undefined;
  }

  /**
   * A joint configuration cannot be rolled back, and it accepts nothing without a majority of the
   * new members. Deciding it while that majority is down would stop a working cluster.
   */
  async #hasReachableQuorum(members: readonly Member[]): Promise<boolean> {
    let reachable = 0;
    for (const member of members) {
      const hello = await this.#hello(member.node);
      if (hello && hasSameData(member, hello)) reachable++;
    }
    return 2 * reachable > members.length;
  }

  /** Binds each target node to its data. Returns undefined while a new node is unreachable. */
  async #wanted(config: RegisterConfig): Promise<readonly Member[] | undefined> {
    const wanted: Member[] = [];
    for (const node of this.#target) {
      const known = config.members.find((member) => member.node === node);
      const hello = await this.#hello(node);
      if (known && (!hello || hasSameData(known, hello))) {
        wanted.push(known);
      } else if (hello && (await this.#mayJoin(node, config))) {
        wanted.push({ node, storageId: hello.storageId, joined: config.epoch + 1 });
      } else {
        return undefined;
      }
    }
    return wanted;
  }

  /**
   * Checks that a new member does not belong to another cluster. Such a node would lose its keys,
   * or impose its own configuration if that has a later epoch. Returns false to request a retry.
   */
  async #mayJoin(node: string, config: RegisterConfig): Promise<boolean> {
    const { admission } = this.#parts;
    admission.trusts(node); // Requests its greeting.
    const response = await this.#request(node, encodeMemberRequest({ kind: "describe" }));
    if (response instanceof TransportError) return false;
    const description = decodeDescription(response);
    if (!isForeign(node, description, config)) {
      const mismatch = admission.mismatch([node]);
      if (mismatch) throw new PaxosError("wrong-directory", mismatch);
      return admission.trusts(node);
    }
    // The node may only be ahead because of a concurrent change in this cluster.
    if ((await this.#current())?.epoch !== config.epoch) return false;
    throw new PaxosError(
      "wrong-directory",
      `node ${node} has the data of another cluster (members ` +
        `${nodesOf(description.config).join(", ")}); start it with an empty directory`,
    );
  }

  async #hello(node: string): Promise<Hello | undefined> {
    if (!this.#hellos.has(node)) {
      const response = await this.#request(node, encodeMemberRequest({ kind: "hello" }));
      this.#hellos.set(
        node,
        response instanceof TransportError ? undefined : decodeHello(response),
      );
    }
    return this.#hellos.get(node);
  }

  async #decide(from: RegisterConfig, to: RegisterConfig): Promise<void> {
    this.#hasProposed = true;
    const outcome = await this.#parts.write(CONFIG_KEY, ({ value }) => {
      const epoch = value ? decodeConfig(value).epoch : 0;
      // Another coordinator decided this epoch first.
      if (epoch !== from.epoch) return { kind: "keep", result: false };
      return { kind: "change", value: encodeConfig(to), result: () => true };
    });
    if (outcome.kind !== "committed" || !outcome.result) return this.#pause();
    this.#parts.adopt(to, [...nodesOf(from), ...nodesOf(to)]);
  }

  /**
   * Copies the keys to the new members. Resolves to the highest garbage-collection fence in a
   * quorum of the old members, which the new ones must adopt, or to undefined if keys remain.
   */
  #copyAll(config: RegisterConfig): Promise<Ballot | undefined> {
    const { maxOperations, deadline, rewrite, cancellation, copyOf } = this.#parts;
    return copyOf(config).resume({
      maxOperations,
      list: async (node, cursor, timeoutMs) => {
        const request = encodeMemberRequest({ kind: "keys", epoch: config.epoch, cursor });
        const limitMs = Math.min(timeoutMs, deadline.remainingMs);
        const response = await this.#request(node, request, limitMs);
        return response instanceof TransportError ? response : decodeKeys(response);
      },
      rewrite: async (key) => (await rewrite(key)).kind === "committed",
      progressed: () => deadline.progressed(),
      isCanceled: () => cancellation() !== undefined,
    });
  }

  async #request(
    node: string,
    bytes: Uint8Array,
    timeoutMs: number = REQUEST_TIMEOUT_MS,
  ): Promise<Uint8Array | TransportError> {
    const { transport, protocol } = this.#parts;
    try {
      return await transport.request(node, protocol, bytes, { timeoutMs });
    } catch (error) {
      if (error instanceof TransportError) return error;
      throw error;
    }
  }

  #pause(): Promise<void> {
    if (this.#parts.cancellation()) return Promise.resolve();
    return new Promise((resolve) => void this.#parts.clock.setTimer(RETRY_DELAY_MS, resolve));
  }
}

/**
 * Whether a node still has the data that it became a member with. An initial member has 0 instead
 * of a storage ID, so the node's own report decides.
 */
function hasSameData({ storageId }: Member, hello: Hello): boolean {
  return storageId === 0 ? hello.isFirst : storageId === hello.storageId;
}

/** Whether the configuration that `node` reports does not fit the history of this cluster. */
function isForeign(node: string, { config, holdsKeys }: Description, own: RegisterConfig): boolean {
  if (config.epoch > own.epoch) return true;
  // A new node's epoch 0 lists whichever members it was started with, so it proves nothing.
  if (config.epoch === own.epoch && own.epoch > 0) return !isSame(config.members, own.members);
  const others = nodesOf(config).filter((each) => each !== node);
  return holdsKeys && !others.some((each) => nodesOf(own).includes(each));
}

function isSame(a: readonly Member[], b: readonly Member[]): boolean {
  const names = (members: readonly Member[]): string =>
    JSON.stringify(members.map(({ node, storageId }) => `${node}/${storageId}`).toSorted());
  return names(a) === names(b);
}
