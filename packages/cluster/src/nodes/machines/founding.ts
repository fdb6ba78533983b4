import { randomUUID } from "node:crypto";
import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, pause, systemFileSystem } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { makeDurableDirectory } from "@quorate/wal";
import { ClusterError } from "../../cluster-error.ts";
import { type Founding, type Introduction, type Origin, originOf } from "../core/founding.ts";

/**
 * Whose cluster is to be founded, joined or entered again.
 *
 * @internal
 */
export interface EntryOptions {
  /** Of this node; the file `node.json` is kept there. */
  readonly directory: string;
  /** The nodes that a new cluster has: the same list on all of them. */
  readonly nodes: readonly string[];
  /** What a new cluster can never change, as JSON. */
  readonly settings: unknown;
  /** Told for whom it waits, whenever that changes. */
  readonly onWait: (reason: string) => void;
}

/** What a node is when it starts: one that `returns` has taken part before, and has its data. */
export interface Entry {
  readonly kind: Exclude<Origin["kind"], "waiting"> | "returns";
  readonly founding: Founding;
  /** To be called once it takes part with a vote: from then on it `returns`. */
  hasEntered(): Promise<void>;
}

/** `node.json`. */
interface Kept extends Introduction {
  readonly nodeId: string;
  readonly hasEntered: boolean;
}

const FILE = "node.json";
const PROTOCOL = "quorate/cluster/founding";
const ASK_TIMEOUT_MS = 1_000;
const ASK_AGAIN_MS = 500;
const NOTHING = new Uint8Array(0);

/**
 * Finds out whether a node founds a cluster, joins one, comes back, or has lost its data. It waits for as long as that
 * takes: a new cluster begins when all its nodes run. Meanwhile and afterwards the others are answered.
 *
 * @param transport that has been started
 * @throws {ClusterError} `wrong-folder`: another node's data is there.
 * @internal
 */
export async function enterCluster(
  { directory, nodes, settings, onWait }: EntryOptions,
  transport: Transport,
  clock: Clock,
): Promise<Entry> {
  const { nodeId } = transport;
  let kept = await openKept(directory, nodeId);
  const keep = async (change: Partial<Kept>): Promise<void> => {
    const next = { ...kept, ...change };
    await write(directory, next);
    kept = next;
  };
  transport.onRequest(PROTOCOL, () => {
    const { birth, founding } = kept;
    return encode({ birth, ...(founding && { founding }) } satisfies Introduction);
  });
  const entry = (kind: Entry["kind"], founding: Founding): Entry => ({
    ...{ kind, founding },
    hasEntered: () => keep({ founding, hasEntered: true }),
  });
  if (kept.founding && kept.hasEntered) return entry("returns", kept.founding);
  for (let said = ""; ;) {
    const answers = await askAll(nodes, transport);
    if (kept.founding) answers.set(nodeId, kept);
    const origin = originOf(nodeId, kept.birth, nodes, answers, settings);
    if (origin.kind !== "waiting") {
      // One that lost its data stays one until it was given all of it again.
      if (origin.kind !== "lost") await keep({ founding: origin.founding });
      return entry(origin.kind, origin.founding);
    }
    const reason = `the cluster begins when all its nodes run: waiting for ${origin.for.join(", ")}`;
    if (reason !== said) onWait(reason);
    said = reason;
    await pause(clock, ASK_AGAIN_MS, []);
  }
}

/**
 * Asks the nodes how their cluster began, until one knows.
 *
 * @param onWait told each time that nobody does
 * @internal
 */
export async function askFounding(
  nodes: readonly string[],
  transport: Transport,
  clock: Clock,
  onWait: () => void,
): Promise<Founding> {
  for (;;) {
    const answers = await askAll(nodes, transport);
    const known = [...answers.values()].find(({ founding }) => founding)?.founding;
    if (known) return known;
    onWait();
    await pause(clock, ASK_AGAIN_MS, []);
  }
}

async function askAll(
  nodes: readonly string[],
  transport: Transport,
): Promise<Map<string, Introduction>> {
  const others = nodes.filter((node) => node !== transport.nodeId);
  const answers = await Promise.all(
    others.map(async (node) => {
      try {
        const options = { timeoutMs: ASK_TIMEOUT_MS };
        const answer = await transport.request(node, PROTOCOL, NOTHING, options);
        return [[node, JSON.parse(new TextDecoder().decode(answer)) as Introduction]] as const;
      } catch {
        return []; // it is asked again
      }
    }),
  );
  return new Map(answers.flat());
}

async function openKept(directory: string, nodeId: string): Promise<Kept> {
  await makeDurableDirectory(systemFileSystem, directory);
  const path = join(directory, FILE);
  const text = await readFile(path, "utf8").catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
    return undefined;
  });
  if (text === undefined) {
    const kept = { nodeId, birth: randomUUID(), hasEntered: false };
    await write(directory, kept);
    return kept;
  }
  const kept = JSON.parse(text) as Kept;
  if (kept.nodeId === nodeId) return kept;
  const message = `${directory} has the data of ${kept.nodeId}, and not of ${nodeId}`;
  throw new ClusterError("wrong-folder", message);
}

/** In one step: a kill at any moment leaves the whole file, or the one before. */
async function write(directory: string, kept: Kept): Promise<void> {
  const path = join(directory, FILE);
  await writeFile(`${path}.new`, `${JSON.stringify(kept)}\n`, { flush: true });
  await rename(`${path}.new`, path);
}

function encode(message: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}
