import { join } from "node:path";
import { makeDurableDirectory, type Clock, pause, type FileSystem } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import type { Transport } from "@quorate/transport";
import { is } from "@quorate/runtime/options/internal";
import { ClusterError } from "../../cluster-error.ts";
import type { AddedStores } from "../cluster-directory.ts";
import { type Founding, type Introduction, type Origin, originOf } from "../core/founding.ts";
import { type Environment, environmentOf } from "../environment.ts";
import { readText } from "../read-text.ts";
import { parseMessage, type Shape } from "../json-message.ts";

/** Options for `enterCluster`. */
export interface EntryOptions {
  /** The node's data directory, which holds `node.json`. */
  readonly directory: string;
  /** The initial nodes of a new cluster, in the same order on all of them. */
  readonly nodes: readonly string[];
  /** The permanent settings of a new cluster, as JSON. */
  readonly settings: unknown;
  /** Called whenever the set of nodes that this one is waiting for changes. */
  readonly onWait: (reason: string) => void;
}

/**
 * The role of a starting node. `returns` means that it has participated before and has its data.
 */
export interface Entry {
  readonly kind: Exclude<Origin["kind"], "waiting"> | "returns";
  readonly founding: Founding;
  /** Call this once the node can start its parts without asking. Later starts then have the kind `returns`. */
  hasEntered(): Promise<void>;
  /** The added stores that were last passed to `keepStores`. */
  readonly addedStores: AddedStores;
  /** Records the added stores that the node has run, so that it can start them without a quorum. */
  keepStores(addedStores: AddedStores): Promise<void>;
}

/** The stored format of `node.json`. */
interface NodeRecord extends Introduction {
  readonly nodeId: string;
  readonly hasEntered: boolean;
  readonly addedStores?: AddedStores;
}

const FILE = "node.json";
const PROTOCOL = "quorate/cluster/founding";
const REQUEST_TIMEOUT_MS = 1_000;
const RETRY_INTERVAL_MS = 500;
const NOTHING = new Uint8Array(0);
const INTRODUCTION: Shape<Introduction> = {
  birth: is.nonEmptyString,
  founding: is.optional({
    expected: "a bootstrap record",
    accepts: (value) => is.object().accepts(Reflect.get(Object(value), "births")),
  }),
};
const RECORD: Shape<NodeRecord> = {
  ...INTRODUCTION,
  nodeId: is.string,
  hasEntered: is.boolean,
  addedStores: is.optional(is.object()),
};

/**
 * Determines whether a node creates a cluster, joins one, returns to it or has lost its data. It
 * waits without a timeout, because a new cluster starts only when all of its nodes run. It also
 * responds to the same question from other nodes, during and after the wait.
 *
 * @param transport a started transport
 * @throws {ClusterError} `wrong-folder` if the directory holds another node's data, and
 * `bad-input` if its `node.json` is corrupt.
 */
export async function enterCluster(
  { directory, nodes, settings, onWait }: EntryOptions,
  transport: Transport,
  clock: Clock,
): Promise<Entry> {
  const { nodeId } = transport;
  const environment = environmentOf(transport);
  let record = await openRecord(environment, directory, nodeId);
  let lastWrite = Promise.resolve();
  const persist = (change: Partial<NodeRecord>): Promise<void> =>
    (lastWrite = lastWrite.then(async () => {
      const next = { ...record, ...change };
      await write(environment.fileSystem, directory, next);
      record = next;
    }));
  transport.onRequest(PROTOCOL, () => {
    const { birth, founding } = record;
    return encode({ birth, ...(founding && { founding }) } satisfies Introduction);
  });
  const entry = (kind: Entry["kind"], founding: Founding): Entry => ({
    kind,
    founding,
    hasEntered: () => persist({ founding, hasEntered: true }),
    addedStores: record.addedStores ?? {},
    keepStores: (addedStores) => persist({ addedStores }),
  });
  if (record.founding && record.hasEntered) return entry("returns", record.founding);
  for (let lastReason = ""; ;) {
    const responses = await queryPeers(nodes, transport);
    if (record.founding) responses.set(nodeId, record);
    const origin = originOf(nodeId, record.birth, nodes, responses, settings);
    if (origin.kind !== "waiting") {
      // A node that lost its data stays `lost` across restarts until it has been repaired.
      if (origin.kind !== "lost") await persist({ founding: origin.founding });
      return entry(origin.kind, origin.founding);
    }
    const reason = `a new cluster starts when all its nodes are running: waiting for ${origin.for.join(", ")}`;
    if (reason !== lastReason) onWait(reason);
    lastReason = reason;
    await pause(clock, RETRY_INTERVAL_MS, []);
  }
}

/**
 * Polls the nodes until one of them has the cluster's bootstrap record.
 *
 * @param onWait called after each round without a result
 */
export async function fetchFounding(
  nodes: readonly string[],
  transport: Transport,
  clock: Clock,
  onWait: () => void,
): Promise<Founding> {
  for (;;) {
    const responses = await queryPeers(nodes, transport);
    const known = [...responses.values()].find(({ founding }) => founding)?.founding;
    if (known) return known;
    onWait();
    await pause(clock, RETRY_INTERVAL_MS, []);
  }
}

async function queryPeers(
  nodes: readonly string[],
  transport: Transport,
): Promise<Map<string, Introduction>> {
  const others = nodes.filter((node) => node !== transport.nodeId);
  const responses = await Promise.all(
    others.map(async (node) => {
      try {
        const options = { timeoutMs: REQUEST_TIMEOUT_MS };
        const response = await transport.request(node, PROTOCOL, NOTHING, options);
        return [[node, parseMessage<Introduction>(node, response, INTRODUCTION)]] as const;
      } catch {
        return []; // the next round retries
      }
    }),
  );
  return new Map(responses.flat());
}

async function openRecord(
  { fileSystem, generateStorageId }: Environment,
  directory: string,
  nodeId: string,
): Promise<NodeRecord> {
  await makeDurableDirectory(fileSystem, directory);
  const path = join(directory, FILE);
  const text = await readText(fileSystem, path);
  if (text === undefined) {
    const record = { nodeId, birth: generateStorageId(), hasEntered: false };
    await write(fileSystem, directory, record);
    return record;
  }
  const record = parseMessage<NodeRecord>(path, text, RECORD);
  if (record.nodeId === nodeId) return record;
  const message = `${directory} holds the data of ${record.nodeId}, not of ${nodeId}`;
  throw new ClusterError("wrong-folder", message);
}

/** Writes `node.json` atomically and durably. A crash leaves either the old or the new file. */
async function write(fileSystem: FileSystem, directory: string, record: NodeRecord): Promise<void> {
  await replaceFile(fileSystem, join(directory, FILE), `${JSON.stringify(record)}\n`);
}

function encode(message: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}
