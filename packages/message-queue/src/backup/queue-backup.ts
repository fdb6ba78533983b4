import type { Clock } from "@quorate/runtime";
import { QueueClient } from "../client/queue-client.ts";
import { pacer } from "../stepwise-json.ts";
import { type CapturedState, isSameState, parseState } from "./captured-state.ts";
import { canContinue, capture, captureInTwoSteps, exportRecords } from "./export-queue.ts";
import { findUsedTopic, importParts, type OpenPart } from "./import-queue.ts";
import { writePart } from "./part-records.ts";

type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/** The queue's section of a cluster backup. */
export interface QueueBackup {
  /** Descriptions of the state that a backup does not hold, for printing. */
  readonly notIncluded: readonly string[];
  /**
   * Reads topics, settings, offsets, group positions and jobs in one atomic, linearizable read.
   * Equal results mean that nothing has changed. The size grows with the number of waiting jobs.
   *
   * @throws {QueueError} `unavailable`, `too-large`.
   */
  capture(): Promise<Json>;
  /**
   * Streams the state that `capture` returned as `position`. If that continues `since`, the part
   * holds only the messages added in between.
   *
   * Reading `chunks` throws a `QueueError` with `out-of-range` or `unknown-topic` if messages that
   * the backup needs were removed after the capture. A new capture then helps.
   */
  export(
    position: unknown,
    since?: unknown,
  ): Promise<{ isFull: boolean; isEmpty: boolean; chunks: AsyncIterable<Uint8Array> }>;
  /** Whether no topic has ever had a message, which `import` requires. */
  isEmpty(): Promise<boolean>;
  /**
   * Restores a full part and its incremental parts. All topics appear atomically at the end, and
   * replace unused topics with the same names. A failed import can leave topics whose names start
   * with `quorate-restore-`; delete them before the next attempt.
   *
   * @returns The numbers of `topics`, `messages`, `groups` and `jobs`.
   * @throws {QueueError} `not-empty`, `corrupt`, `unavailable`, `unknown`.
   */
  import(parts: readonly OpenPart[]): Promise<Record<string, number>>;
}

const NOT_INCLUDED = [
  "the queue's group members (they join again)",
  "the queue's producer sessions and transactional IDs",
  "the queue's deduplication windows (a job that is published again after a restore is stored again)",
  "Kafka transactions that were open at the time of the backup",
];

/** Backs up and restores the queue that `client` is connected to. */
export function queueBackup(client: QueueClient): QueueBackup {
  const link = QueueClient.linkOf(client);
  return {
    notIncluded: NOT_INCLUDED,
    capture: () => capture(link) as Promise<Json>,
    async export(position, since) {
      const state = await parseAndYield(position, link.options.clock);
      const earlier =
        since === undefined ? undefined : await parseAndYield(since, link.options.clock);
      const isEmpty = earlier !== undefined && isSameState(state, earlier);
      const base = earlier && (isEmpty || canContinue(state, earlier)) ? earlier : undefined;
      const chunks = writePart(exportRecords(link, state, base), link.options.clock);
      return { isFull: !base, isEmpty, chunks };
    },
    isEmpty: async () => (await findUsedTopic(link)) === undefined,
    import: (parts) => importParts(link, parts),
  };
}

/** The first step of `QueueBackup.capture`, which transfers no jobs. See `captureInTwoSteps`. */
export function markQueue(client: QueueClient): Promise<() => Promise<unknown>> {
  return captureInTwoSteps(QueueClient.linkOf(client));
}

/** Validates a state, and yields to the event loop afterwards if the state is large. */
async function parseAndYield(value: unknown, clock: Clock): Promise<CapturedState> {
  const state = parseState(value);
  const positions = state.groups.flatMap((group) => group.positions);
  await pacer(clock)(positions.reduce((sum, { jobs }) => sum + 1 + jobs.length, 0));
  return state;
}
