import { customInput, type Input, type Split } from "@quorate/mapreduce";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { createTcpTransport, type NetworkAddress } from "@quorate/transport/tcp";
import { randomUUID } from "node:crypto";
import { createKvClient } from "../client/create-kv-client.ts";
import type { KvClient } from "../client/kv-client.ts";
import { scan } from "../client/scan.ts";
import { validate } from "../kv-error.ts";
import { withPrefix } from "../prefix.ts";

/** Selects the stores and the keys to read. */
export interface KvInputOptions<Address extends NetworkAddress = NetworkAddress> {
  readonly clusterId: string;
  /** The address of each node by its ID, as reachable from the master and the workers. */
  readonly nodes: Readonly<Record<string, Address>>;
  /** The names of the stores, such as the shards of one data set. Each store is one split. */
  readonly stores: readonly string[];
  /** Only the values of keys with this prefix are read. */
  readonly prefix: string;
}

/** Everything that a worker needs to read a split. It is encoded in the split's name. */
type SplitLocation = Pick<KvInputOptions, "clusterId" | "nodes" | "prefix"> & {
  readonly store: string;
  readonly revision: number;
};

const SCHEME = "quorate:";
const RULES: OptionRules<KvInputOptions> = {
  clusterId: required(is.nonEmptyString),
  nodes: required(is.object("an object of addresses by node ID")),
  stores: required(is.arrayOf(is.nonEmptyString)),
  prefix: required(is.string),
};

/**
 * Reads the values under a prefix in key order, one record per value. The job sees each store as it
 * was when the job was planned, however long it runs.
 *
 * @param options Omit them if the program that starts the job supplies the splits with `kvSplits`.
 */
export function kvInput(options?: KvInputOptions): Input {
  if (options !== undefined) validate.options("kvInput", options, RULES);
  return customInput({
    splits: () => {
      if (options) return kvSplits(options);
      throw new Error("kvInput has no store to read: pass options to it, or splits to the job");
    },
    read: async function* ({ file }) {
      const { prefix, revision, ...location } = locationOf(file);
      yield* connected(location, async function* (kv) {
        for await (const { value } of scan(kv, withPrefix(prefix), { revision })) yield value;
      });
    },
  });
}

/**
 * Returns one split per store, at its current revision.
 *
 * @throws {KvError} `invalid-option`, `unavailable`.
 */
export async function kvSplits(options: KvInputOptions): Promise<readonly Split[]> {
  const { stores, ...all } = validate.options("kvSplits", options, RULES);
  const splits: Split[] = [];
  for (const store of stores) {
    const revisions = connected({ ...all, store }, async function* (kv) {
      yield (await kv.range(withPrefix(all.prefix), { countOnly: true })).revision;
    });
    for await (const revision of revisions) {
      const location: SplitLocation = { ...all, store, revision };
      const file = `${SCHEME}${encodeURIComponent(JSON.stringify(location))}`;
      splits.push({ file, start: 0, end: null });
    }
  }
  return splits;
}

function locationOf(file: string): SplitLocation {
  return JSON.parse(decodeURIComponent(file.slice(SCHEME.length))) as SplitLocation;
}

/** Connects to a store, yields the results of `read`, and then disconnects. */
async function* connected<T>(
  { clusterId, nodes: peers, store }: Pick<SplitLocation, "clusterId" | "nodes" | "store">,
  read: (kv: KvClient) => AsyncIterable<T>,
): AsyncGenerator<T> {
  const transport = createTcpTransport({ nodeId: randomUUID(), clusterId, peers });
  const kv = createKvClient({ nodes: Object.keys(peers), store }, { transport });
  await transport.start();
  try {
    yield* read(kv);
  } finally {
    await kv.stop();
    await transport.stop();
  }
}
