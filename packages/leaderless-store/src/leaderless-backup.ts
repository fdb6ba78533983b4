import { createHash } from "node:crypto";
import { nonAtomically } from "@quorate/runtime/errors/internal";
import { timeOrderedId } from "@quorate/runtime/internal";
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { decode, encode } from "./codec.ts";
import { precedes } from "./core/key-table.ts";
import { encodedBytes, PAGE_BYTES, sizeInPages } from "./core/page.ts";
import { majorityOf } from "./core/recovery.ts";
import { Seen } from "./core/seen.ts";
import { type Change, type Dot, merge, NO_CONTEXT, type Versions } from "./core/versions.ts";
import { parseBytes, parseString, parseObject } from "./encoded-changes.ts";
import type { LeaderlessClient } from "./leaderless-client.ts";
import { LeaderlessError, UnavailableError } from "./leaderless-error.ts";
import type { CopyResponse, StatusResponse } from "./protocol.ts";
import type { RemoteNodes } from "./remote-nodes.ts";

/** Each record holds one `{ key, value }`. The siblings of a key are consecutive records. */
const RECORD_KIND = "leaderless";
/** A restore continues without a node that is silent this long, or takes this long per MiB. */
const IMPORT_TIMEOUT_MS = 30_000;

/** The part of a cluster backup that holds one leaderless store. */
export interface LeaderlessBackup {
  /** Returns a digest of the writes that a majority has seen. It changes with every write. */
  capture(coordinationRevision?: number): Promise<string>;
  /**
   * Streams all keys with all siblings, merged from a majority. The store has no history, so the
   * result includes every write acknowledged before the call and may include later ones.
   */
  export(
    position: unknown,
    since?: unknown,
  ): Promise<{ isFull: boolean; isEmpty: boolean; chunks: AsyncIterable<Uint8Array> }>;
  /** Whether the store holds no keys, so that `import` would accept it. */
  isEmpty(): Promise<boolean>;
  /** Restores the last full part into an empty store. Returns the numbers of keys and values. */
  import(parts: readonly (() => AsyncIterable<Uint8Array>)[]): Promise<Record<string, number>>;
}

export function leaderlessBackup(client: LeaderlessClient): LeaderlessBackup {
  return {
    capture: async () => digestOf(await statusOfMajority(client)),
    export: async (position, since) => {
      const isEmpty = since !== undefined && since === position;
      const chunks = writeRecords(RECORD_KIND, isEmpty ? [] : exportRecords(client));
      return { isFull: !isEmpty, isEmpty, chunks };
    },
    isEmpty: async () => (await statusOfMajority(client)).every(({ size }) => size === 0),
    import: async (parts) => {
      const source = await lastFullPart(parts);
      const used = (await statusOfMajority(client)).find(({ size }) => size > 0);
      if (used) {
        const message = `cannot restore into a leaderless store that holds ${used.size} keys`;
        throw new LeaderlessError("not-empty", message);
      }
      return nonAtomically(() => importRecords(client.remote, readRecords(RECORD_KIND, source())));
    },
  };
}

type NodeStatus = StatusResponse & { readonly node: string };

function statusOfMajority(client: LeaderlessClient): Promise<readonly NodeStatus[]> {
  const { remote } = client;
  return client.readQuorum(undefined, (node) => remote.status(node));
}

function digestOf(statuses: readonly StatusResponse[]): string {
  const all = new Seen();
  for (const { seen } of statuses) all.addAll(seen);
  const { upTo, beyond } = all.state;
  const gaps = Object.entries(beyond).flatMap(([actor, counters]) =>
    counters.map((counter) => `${actor}+${counter}`),
  );
  const lines = [...Object.entries(upTo).map((dot) => dot.join()), ...gaps];
  return createHash("sha256").update(lines.toSorted().join("\n")).digest("hex");
}

/** Merges the scans of a majority. A full part starts with an empty record. */
async function* exportRecords(client: LeaderlessClient): AsyncGenerator<Uint8Array> {
  const scans = (await statusOfMajority(client)).map((status) => new Scan(client.remote, status));
  yield encode({});
  for (;;) {
    const heads = await Promise.all(scans.map((scan) => scan.peek()));
    const keys = heads.filter((key) => key !== undefined);
    if (keys.length === 0) return;
    const key = keys.reduce((first, each) => (precedes(each, first) ? each : first));
    const { siblings } = scans.map((scan) => scan.take(key)).reduce(merge);
    for (const { value } of siblings) yield encode({ key, value });
  }
}

/** Reads one node's keys in scan order, a page at a time. */
class Scan {
  readonly #remote: RemoteNodes;
  readonly #status: NodeStatus;
  #page: CopyResponse | undefined;
  #position = 0;

  constructor(remote: RemoteNodes, status: NodeStatus) {
    this.#remote = remote;
    this.#status = status;
  }

  /** Returns the next key, or undefined after the last one. */
  async peek(): Promise<string | undefined> {
    while (!this.#page || (this.#position === this.#page.changes.length && !this.#page.isLast)) {
      const { node, incarnation } = this.#status;
      this.#page = await this.#remote.copy(node, this.#page?.changes.at(-1)?.key);
      this.#position = 0;
      if (this.#page.incarnation !== incarnation) {
        throw new LeaderlessError("interrupted", `node ${node} restarted during the backup`);
      }
    }
    return this.#page.changes[this.#position]?.key;
  }

  /**
   * Returns the node's state of `key`. If the node does not have the key, its clock serves as the
   * context, so that a merge drops the values that this node has seen and deleted.
   */
  take(key: string): Versions {
    const change = this.#page?.changes[this.#position];
    if (change?.key !== key) return { siblings: [], context: this.#page?.clock ?? NO_CONTEXT };
    this.#position++;
    return change.versions;
  }
}

/**
 * Returns the last part that has records, and so is full. Reading it to its end verifies it before
 * anything is restored.
 */
async function lastFullPart(
  parts: readonly (() => AsyncIterable<Uint8Array>)[],
): Promise<() => AsyncIterable<Uint8Array>> {
  for (const part of parts.toReversed()) {
    let records = 0;
    for await (const _ of readRecords(RECORD_KIND, part())) records++;
    if (records > 0) return part;
  }
  throw new LeaderlessError("invalid-data", "the backup of the leaderless store has no full part");
}

/** Writes the values under a new actor, as if one node had accepted them. */
async function importRecords(
  remote: RemoteNodes,
  records: AsyncIterable<Uint8Array>,
): Promise<Record<string, number>> {
  const actor = timeOrderedId().slice(-12);
  const maxBytes = Math.min(PAGE_BYTES, remote.maxMessageBytes / 2);
  const counts = { keys: 0, values: 0 };
  let nodes = remote.names;
  let page: Change[] = [];
  let bytes = 0;
  let previousKey: string | undefined;
  for await (const record of records) {
    const fields = parseObject("a backup record", decode(new Uint8Array(record)));
    if (Object.keys(fields).length === 0) continue;
    const key = parseString("key", fields["key"]);
    const value = parseBytes("value", fields["value"]);
    if (key !== previousKey) counts.keys++;
    previousKey = key;
    const dot: Dot = [actor, ++counts.values];
    const versions = { siblings: [{ dot, value }], context: NO_CONTEXT };
    const change = { key, dots: [dot], versions };
    if (bytes + encodedBytes(change) > maxBytes) {
      nodes = await replicate(remote, nodes, page);
      page = [];
      bytes = 0;
    }
    page.push(change);
    bytes += encodedBytes(change);
  }
  await replicate(remote, nodes, page);
  return counts;
}

/** Returns the nodes that persisted the page. The others catch up by anti-entropy. */
async function replicate(
  remote: RemoteNodes,
  nodes: readonly string[],
  page: readonly Change[],
): Promise<readonly string[]> {
  const limits = {
    timeoutMs: IMPORT_TIMEOUT_MS,
    maxTimeoutMs: IMPORT_TIMEOUT_MS * sizeInPages(page),
  };
  const writes = nodes.map((node) => remote.replicate(node, page, limits));
  const results = await Promise.allSettled(writes);
  const confirmed = nodes.filter((_, at) => results[at]?.status === "fulfilled");
  if (confirmed.length >= majorityOf(remote.names.length)) return confirmed;
  const cause: unknown = results.find((result) => result.status === "rejected")?.reason;
  const message = `the restore is incomplete, because no majority responded: ${messageOf(cause)}`;
  throw new UnavailableError(message, { cause });
}
