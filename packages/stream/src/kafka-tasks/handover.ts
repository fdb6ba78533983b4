import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { describeValue } from "@quorate/runtime/options/internal";
import { type Change, changesOf, parseChangeKey, parseKey } from "../core/state/changelog.ts";
import { NO_GROUPS } from "../core/state/layer.ts";
import { gateId } from "../job/restored-layers.ts";
import { StreamError } from "../base/stream-error.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";
import type { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import type { Producer } from "../connectors/kafka/producer.ts";
import { changelogRange, changelogRecord, ChangelogWriter, changesFrom } from "./changelog.ts";
import { EntryAssembler } from "./entry-chunks.ts";
import { lastCommit } from "./logged-rows.ts";
import { taskOf } from "./repartition.ts";
import { RECEIVED_ID } from "./repartitioned-graph.ts";
import type { TaskPlan } from "./task-plan.ts";

export interface HandoverOptions {
  readonly client: KafkaClient;
  /** A started producer with the task's transactional ID. */
  readonly producer: Producer;
  readonly plan: TaskPlan;
  readonly changelog: string;
  readonly repartition: string;
  readonly partition: number;
  readonly clock: Clock;
}

/** The unkeyed state of each operator, by ID. */
type Commit = ReadonlyMap<string, Uint8Array>;

/**
 * The entry that seals a changelog. It holds the offset at which the earlier state ends. A release
 * without repartitioning does not know this ID, so it refuses to continue from that state.
 */
const SEAL = gateId(RECEIVED_ID, 0);
const WARN_AFTER_MS = 60_000;

/**
 * Moves the state of an application that ran without repartitioning. Each key's state is then in
 * the task whose input partition had its records, and must move to the task that `taskOf` names.
 *
 * Each task seals its changelog and sends the rows of other tasks through the repartition topic,
 * with the keys `row/WRITER/CHANGE_KEY`. Its last message, `end/WRITER`, has the watermarks of its
 * operators. It then copies the rows that it receives to its changelog, until all tasks have ended.
 * Every step can be repeated until the task's first regular commit.
 */
export class Handover {
  readonly #options: HandoverOptions;
  /** The task that had each row, by its key in the changelog. */
  readonly #holders = new Map<string, number>();
  readonly #writer: ChangelogWriter;

  constructor(options: HandoverOptions) {
    this.#options = options;
    this.#writer = new ChangelogWriter(options.changelog, options.partition);
  }

  /**
   * Whether the last commit was made without repartitioning, and so has no `RECEIVED_ID`. A task
   * without a commit goes by the next task that has one, because that task waits for its `end`.
   */
  async isNeeded(): Promise<boolean> {
    const { client, changelog, partition, plan } = this.#options;
    if (plan.edges.size === 0) return false;
    for (let step = 0; step < plan.partitions; step++) {
      const commit = await lastCommit(client, changelog, (partition + step) % plan.partitions);
      if (commit.size > 0) return !commit.has(RECEIVED_ID);
    }
    return false;
  }

  /** Returns early if `signal` aborts. @throws {StreamError} `incompatible-state` */
  async run(signal: AbortSignal): Promise<void> {
    const { client, changelog, partition } = this.#options;
    const range = await changelogRange(client, changelog, partition);
    const commit = new Map(await lastCommit(client, changelog, partition));
    if (!commit.has(SEAL)) commit.set(SEAL, v8Codec.encode(range.endOffset));
    await this.#store(changesOfCommit(commit));
    const endOffset = v8Codec.decode(commit.get(SEAL) as Uint8Array) as number;
    const assembler = new EntryAssembler(this.#writer.chunkCounts);
    const sealed = { ...range, endOffset };
    for await (const changes of changesFrom(client, sealed, range.beginOffset, assembler)) {
      await this.#sendRows(changes);
    }
    const sentKeys = [...this.#holders.keys()].filter((key) => this.#ownerOf(key) !== partition);
    await this.#sendEnd(commit);
    const watermarks = await this.#receiveRows(signal);
    if (!watermarks) return;
    for (const id of this.#options.plan.downstream) {
      const own = commit.get(id);
      if (!own) continue;
      const leastMs = Math.min(...watermarks.map((byOperator) => byOperator.get(id) ?? -Infinity));
      commit.set(id, v8Codec.encode(rewound(v8Codec.decode(own) as TimedState, leastMs)));
    }
    await this.#store([
      ...sentKeys.map((key) => ({ key, value: null })),
      ...changesOfCommit(commit),
    ]);
  }

  async #sendRows(changes: readonly Change[]): Promise<void> {
    const { producer, repartition, partition } = this.#options;
    const latest = new Map(changes.map((change) => [change.key, change]));
    const byOwner = new Map<number, Change[]>();
    for (const change of latest.values()) {
      const owner = this.#ownerOf(change.key);
      if (owner === undefined) continue;
      this.#track(change, partition);
      if (owner === partition) continue;
      const rows = byOwner.getOrInsert(owner, []);
      rows.push({ ...change, key: `row/${partition}/${change.key}` });
    }
    for (const [owner, rows] of byOwner) {
      await new ChangelogWriter(repartition, owner).send(producer, rows);
    }
    if (producer.isOpen) await producer.end("commit");
  }

  async #sendEnd(commit: Commit): Promise<void> {
    const { producer, repartition, partition, plan } = this.#options;
    const watermarks = [...commit].map(([id, own]) => {
      return [id, (v8Codec.decode(own) as TimedState).watermarkMs] as const;
    });
    const end = { key: `end/${partition}`, value: v8Codec.encode(new Map(watermarks)) };
    await producer.send(
      Array.from({ length: plan.partitions }, (_, task) => changelogRecord(repartition, task, end)),
    );
    await producer.end("commit");
  }

  /** Returns the watermarks of each task's operators, or undefined if `signal` aborts first. */
  async #receiveRows(signal: AbortSignal): Promise<ReadonlyMap<string, number>[] | undefined> {
    const { client, repartition, partition, plan, clock } = this.#options;
    const range = await changelogRange(client, repartition, partition);
    const endless = { ...range, endOffset: Infinity };
    const ends = new Map<number, ReadonlyMap<string, number>>();
    let warnAtMs = clock.now() + WARN_AFTER_MS;
    for await (const messages of changesFrom(client, endless, range.beginOffset)) {
      const rows: Change[] = [];
      for (const { key, value } of messages) {
        const [, kind, writer, rowKey = ""] = /^(row|end)\/(\d+)\/?(.*)$/s.exec(key) ?? [];
        // A task that restarts sends its rows again.
        if (!kind || ends.has(Number(writer))) continue;
        if (kind === "end") ends.set(Number(writer), v8Codec.decode(value as Uint8Array) as never);
        else if (this.#track({ key: rowKey, value }, Number(writer)))
          rows.push({ key: rowKey, value });
      }
      await this.#store(rows);
      if (ends.size === plan.partitions) return [...ends.values()];
      if (signal.aborted) break;
      if (clock.now() < warnAtMs) continue;
      warnAtMs = Infinity;
      const message =
        `partition ${partition} waits for the state of ${plan.partitions - ends.size} others. ` +
        "It continues when all processes of the application run this version";
      emitWarning("QUORATE_KAFKA_HANDOVER", message, { partition });
    }
    return undefined;
  }

  /**
   * Records in `#holders` that `writer` has written or deleted a row. Returns false for the
   * deletion of a row that `writer` does not have. Throws if two tasks have the same row.
   */
  #track({ key, value }: Change, writer: number): boolean {
    const holder = this.#holders.get(key) ?? writer;
    if (value === null) return holder === writer && this.#holders.delete(key);
    this.#holders.set(key, writer);
    if (holder === writer) return true;
    const { id, kind, name } = parseChangeKey(key);
    const message =
      `operator ${id} has state for the key ${describeValue(parseKey(kind, name))} in partitions ` +
      `${holder} and ${writer}, which cannot be merged. Use a new application name`;
    throw new StreamError("incompatible-state", message);
  }

  /** Returns undefined for an entry that is not a row of a repartitioned operator. */
  #ownerOf(changeKey: string): number | undefined {
    const { plan } = this.#options;
    const { id, kind, name } = parseChangeKey(changeKey);
    if (kind === "own" || !plan.repartitioned.has(id)) return undefined;
    return taskOf(parseKey(kind, name), plan.partitions);
  }

  async #store(changes: readonly Change[]): Promise<void> {
    const { producer } = this.#options;
    await this.#writer.send(producer, changes);
    if (producer.isOpen) await producer.end("commit");
  }
}

function changesOfCommit(commit: Commit): readonly Change[] {
  const layers = [...commit].map(([id, own]) => [id, { groups: NO_GROUPS, own: [own] }] as const);
  return changesOf({ id: 0, operators: new Map(layers) }, v8Codec);
}

/** The fields in which keyed operators, `Inputs` and `asyncMap` store watermarks. */
interface TimedState {
  readonly watermarkMs?: number;
  readonly ports?: readonly unknown[];
  readonly more?: TimedState;
  readonly inputs?: TimedState;
  readonly entries?: readonly object[];
}

/** Lowers an operator's watermarks, so that the records of slower tasks are not late. */
function rewound(state: TimedState, watermarkMs: number): TimedState {
  const { ports, more, inputs, entries } = state;
  return {
    ...state,
    ...("watermarkMs" in state && { watermarkMs }),
    ...(ports && { ports: [] }),
    ...(more && { more: rewound(more, watermarkMs) }),
    ...(inputs && { inputs: rewound(inputs, watermarkMs) }),
    ...(entries && { entries: entries.filter((entry) => !("watermarkMs" in entry)) }),
  };
}
