/**
 * Brings a replica to a state that it can serve: installs the initial state, migrates an older
 * one, and repairs one that is out of sync. Each of these is a transfer through the log.
 */
import type { Clock, Random } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { messageOf } from "@quorate/runtime/options";
import { randomName } from "../core/random-id.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { ReplicationError } from "../replication-error.ts";
import { copyState, type Program } from "./definition.ts";
import { encodeEntry } from "./entry.ts";
import type { Readiness } from "./readiness.ts";
import type { Replica } from "./replica.ts";
import { requireSynchronous } from "./run-action.ts";
import { sendState, type StateToSend } from "./send-state.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly readiness: Readiness;
  readonly clock: Clock;
  readonly random: Random;
}

/** An empty request. The response is the version of the node's code, as decimal text. */
const VERSION_PROTOCOL = "quorate.replicate/version";
/** The request is 1 to hold batches afterwards, else 0. The response is a `SOURCE`. */
const REPAIR_PROTOCOL = "quorate.replicate/repair";
const SOURCE = { untrusted: 0, trusted: 1, starting: 2 };
const REQUEST_TIMEOUT_MS = 1_000;
/** Interval between rounds of requests to the other members. */
const POLL_INTERVAL_MS = 200;
/** A transfer that adds no part for this long is aborted. This also limits `migrate`. */
const STALLED_TRANSFER_MS = 10_000;
/**
 * After a repair, its source waits this many times the repair's duration before it serves another,
 * because repairs suspend actions.
 */
const REST_FACTOR = 4;

export class StateSync {
  readonly #parts: Parts;
  readonly #replica: Replica;
  readonly #subscriptions: Unsubscribe[];
  #isSending = false;
  #nextPollMs = 0;
  #nextRepairMs = 0;
  #lastProgress = { step: "", sinceMs: 0 };

  constructor(parts: Parts) {
    const { transport, program, log } = parts;
    this.#parts = parts;
    this.#replica = log.machine;
    this.#subscriptions = [
      transport.onRequest(VERSION_PROTOCOL, () => Buffer.from(String(program.version))),
      transport.onRequest(REPAIR_PROTOCOL, (_from, [hold]) =>
        Uint8Array.of(this.#serve(hold === 1)),
      ),
    ];
  }

  /** Takes the next step, if any is needed. Call it periodically once the replica has caught up. */
  async step(): Promise<void> {
    const { program, readiness, clock } = this.#parts;
    const replica = this.#replica;
    await this.#abortIfStalled();
    if (this.#isSending || replica.transfer?.isHeld === false) return;
    if (replica.version === 0) {
      const initial = { state: program.state, version: program.version, hold: false };
      return void (await this.#send(() => (replica.version === 0 ? initial : undefined)));
    }
    if (readiness.isReadable || readiness.hasMigrationFailed) return;
    if (replica.version > program.version || clock.now() < this.#nextPollMs) return;
    this.#nextPollMs = clock.now() + POLL_INTERVAL_MS;
    const isOlder = replica.version < program.version;
    if (isOlder && !(await this.#isMajorityUpgraded())) return;
    if (!replica.isTrusted) await this.#requestRepair(isOlder);
    else if (isOlder) await this.#send(() => this.#migrated());
  }

  /** Installs this replica's state on all replicas, whether or not it is trusted. */
  async imposeOwnState(): Promise<boolean> {
    return this.#send(() => (this.#replica.version ? this.#own(false) : undefined));
  }

  stop(): void {
    for (const unsubscribe of this.#subscriptions) unsubscribe();
  }

  async #send(choose: () => StateToSend | undefined): Promise<boolean> {
    if (this.#isSending) return false;
    this.#isSending = true;
    try {
      return await sendState(this.#parts.log, randomName(this.#parts.random), choose);
    } catch (error) {
      if (isTransient(error)) return false;
      throw error;
    } finally {
      this.#isSending = false;
    }
  }

  #own(hold: boolean): StateToSend {
    return { state: this.#replica.state, version: this.#replica.version, hold };
  }

  #migrated(): StateToSend | undefined {
    const { program, readiness } = this.#parts;
    const { isTrusted, state, version } = this.#replica;
    if (!isTrusted || version >= program.version) return undefined;
    try {
      if (!program.migrate) throw new Error("the migrate option is missing");
      const migrated = program.migrate(copyState(state, "the state"), version);
      const result = copyState(requireSynchronous(migrated, "migrate"), "the result of migrate");
      return { state: result, version: program.version, hold: false };
    } catch (cause) {
      const message = `cannot migrate the state from version ${version} to ${program.version}`;
      readiness.migrationFailed(
        new ReplicationError("version-mismatch", `${message}: ${messageOf(cause)}`, { cause }),
      );
      return undefined;
    }
  }

  async #isMajorityUpgraded(): Promise<boolean> {
    const { log, program } = this.#parts;
    const { voters } = log.status();
    const responses = await Promise.all(
      voters.map((node) => this.#request(node, VERSION_PROTOCOL)),
    );
    const upgraded = responses.filter(
      (response) => response && Number(Buffer.from(response).toString()) >= program.version,
    );
    return upgraded.length > voters.length / 2;
  }

  async #requestRepair(hold: boolean): Promise<void> {
    const { log, readiness } = this.#parts;
    const { index } = this.#replica;
    const { voters, learners } = log.status();
    const unreachable: string[] = [];
    for (const node of [...voters, ...learners]) {
      const response = await this.#request(node, REPAIR_PROTOCOL, Uint8Array.of(Number(hold)));
      if (response?.[0] === SOURCE.trusted) return readiness.searchedForSource(undefined);
      if (response?.[0] !== SOURCE.untrusted) unreachable.push(node);
    }
    readiness.searchedForSource({ index, unreachable });
  }

  #serve(hold: boolean): number {
    const { clock, readiness } = this.#parts;
    const replica = this.#replica;
    if (!readiness.isCaughtUp) return SOURCE.starting;
    if (!replica.isTrusted) return SOURCE.untrusted;
    const startedMs = clock.now();
    if (!this.#isSending && !replica.transfer && startedMs >= this.#nextRepairMs) {
      this.#send(() => (replica.isTrusted ? this.#own(hold) : undefined)).then(
        () => (this.#nextRepairMs = clock.now() + REST_FACTOR * (clock.now() - startedMs)),
        (error: unknown) => readiness.stop(error as Error),
      );
    }
    return SOURCE.trusted;
  }

  async #abortIfStalled(): Promise<void> {
    const { clock, log } = this.#parts;
    const { transfer } = this.#replica;
    const step = transfer ? `${transfer.id}/${transfer.parts}` : "";
    if (step !== this.#lastProgress.step) this.#lastProgress = { step, sinceMs: clock.now() };
    if (!transfer || clock.now() - this.#lastProgress.sinceMs < STALLED_TRANSFER_MS) return;
    await log.propose(encodeEntry({ kind: "abort", id: transfer.id }), { forward: true });
  }

  /** Resolves to `undefined` if the node does not respond. */
  #request(
    node: string,
    protocol: string,
    body: Uint8Array = new Uint8Array(0),
  ): Promise<Uint8Array | undefined> {
    const options = { timeoutMs: REQUEST_TIMEOUT_MS };
    return this.#parts.transport.request(node, protocol, body, options).catch(() => undefined);
  }
}

/** Whether the log threw because it has no leader or has stopped. */
export function isTransient(error: unknown): boolean {
  return error instanceof ReplicationError && ["unavailable", "stopped"].includes(error.code);
}
