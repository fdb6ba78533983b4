import { promisify } from "node:util";
import { deflateRaw } from "node:zlib";
import { encrypts } from "@quorate/runtime/internal";
import type { Broker } from "../broker.ts";
import type { PartitionKey } from "../core/state.ts";
import type { Fetched } from "../fetch.ts";
import { QueueError } from "../queue-error.ts";
import {
  type CapturedPosition,
  capturePosition,
  captureState,
  type Serialize,
} from "./captured-state.ts";

/** The calls that the leader serves for a backup. */
export interface BackupCalls {
  /** Returns the `CapturedState` as deflated JSON. */
  captureBackup(_: unknown, request: CaptureRequest): Uint8Array;
  /** Same as `captureBackup`, but the leader retains the state, and returns a token for it. */
  retainBackup(_: unknown, none: object): string;
  /** Returns null if this node does not have the token's state. */
  fetchBackup(_: unknown, request: { readonly token: string }): Uint8Array | null;
  readBackup(_: unknown, request: PageRequest): BackupPage;
}

export interface CaptureRequest {
  /** Set for a file that is not encrypted, unless the user has accepted that. */
  readonly needsPlainQueue?: boolean;
}

interface PageRequest {
  readonly key: PartitionKey;
  readonly offset: number;
  /** The partition's end at the capture. */
  readonly end: number;
}

export interface BackupPage extends Fetched {
  /**
   * How far compaction has progressed: only messages before this offset can have replaced others.
   */
  readonly compactedUpTo: number;
  /** Equal for two pages if they come from one node and no compaction started between them. */
  readonly generation: string;
  /**
   * Each group's current position in the partition, by group name. Present only if retention has
   * removed the requested offset.
   */
  readonly positions?: ReadonlyMap<string, CapturedPosition> | undefined;
}

const PAGE_BYTES = 1_024 * 1_024;
/** Half of the transport's default limit for a message. */
const MAX_CAPTURE_BYTES = 8 * 1_024 * 1_024;

export async function captureBackup(
  broker: Broker,
  { needsPlainQueue }: CaptureRequest,
  timeoutMs: number,
): Promise<Uint8Array> {
  if (needsPlainQueue && encrypts(broker.raft.machine.options.fileSystem)) {
    throw new QueueError(
      "invalid-option",
      "the queue is encrypted, and its backup would not be; call backup on a node or on a client with an encrypting fileSystem, or pass plaintext: true (--plaintext)",
    );
  }
  return compress(await (await copyState(broker, timeoutMs))(broker.env.clock));
}

export async function retainBackup(
  broker: Broker,
  timeoutMs: number,
  token: string,
): Promise<string> {
  broker.retainedCaptures.add(token, await copyState(broker, timeoutMs), broker.env.clock.now());
  return token;
}

export async function fetchBackup(broker: Broker, token: string): Promise<Uint8Array | null> {
  const serialize = broker.retainedCaptures.get(token);
  return serialize ? compress(await serialize(broker.env.clock)) : null;
}

/** Reads the state atomically and linearizably, and delays compaction for the export. */
async function copyState(broker: Broker, timeoutMs: number): Promise<Serialize> {
  const state = await broker.current(timeoutMs);
  broker.compactionHolds.add(state, broker.env.clock.now());
  return captureState(state);
}

async function compress(json: readonly Buffer[]): Promise<Uint8Array> {
  const captured = await promisify(deflateRaw)(Buffer.concat(json), { level: 1 });
  if (captured.length <= MAX_CAPTURE_BYTES) return captured;
  throw new QueueError(
    "too-large",
    `cannot back up the queue: its group positions and waiting jobs take ${captured.length} bytes compressed, and the limit is ${MAX_CAPTURE_BYTES}`,
  );
}

/** Reads stored batches, including those of open and aborted transactions. */
export async function readBackup(
  broker: Broker,
  { key, offset, end }: PageRequest,
): Promise<BackupPage> {
  const { raft } = broker;
  // A new leader may not have applied everything up to the capture yet.
  if (end > (broker.state.partitions.get(key)?.end ?? -1)) await broker.current();
  const generationOf = (): string => `${raft.status().term}/${raft.machine.logOf(key).passes}`;
  const generation = generationOf();
  const page = await broker.fetch({ key, offset, maxBytes: PAGE_BYTES, isUncommitted: true });
  if (generation !== generationOf())
    throw new QueueError("unavailable", "a compaction or an election started during the read");
  const { compactedUpTo } = raft.machine.logOf(key);
  const positions = page.start > offset ? positionsIn(broker, key) : undefined;
  return { ...page, compactedUpTo, generation, positions };
}

function positionsIn({ state }: Broker, key: PartitionKey): Map<string, CapturedPosition> {
  const found = new Map<string, CapturedPosition>();
  for (const [name, { positions }] of state.groups) {
    const position = positions.get(key);
    if (position) found.set(name, capturePosition(state, key, position));
  }
  return found;
}
