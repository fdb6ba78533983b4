import { precedes } from "./core/key-table.ts";
import { merge, type Versions } from "./core/versions.ts";
import { LeaderlessError } from "./leaderless-error.ts";
import type { KeysResponse, Standing } from "./protocol.ts";
import type { RemoteNodes } from "./remote-nodes.ts";

/** One node's page of keys. */
export interface KeyPage extends KeysResponse, Standing {}

/** Reads the keys that follow `after`, as many as `PAGE_BYTES` allows. */
export async function readKeyPage(
  remote: RemoteNodes,
  node: string,
  after: string | undefined,
): Promise<KeyPage> {
  // A page does not say whether its node is recovering, so the status is read first. It stays valid
  // for the page, because a node that has recovered does not relapse without a restart.
  const { incarnation, recovering, clusterId, nodes } = await remote.status(node);
  const page = await remote.keys(node, after);
  if (page.incarnation === incarnation) return { ...page, recovering, clusterId, nodes };
  throw new LeaderlessError("interrupted", `node ${node} restarted while it listed its keys`);
}

/**
 * Merges pages that start at the same key, as far as all of them reach.
 *
 * @returns The keys that have a value, and the key to continue after, unless these are the last.
 */
export function mergeKeyPages(pages: readonly KeysResponse[]): {
  readonly keys: readonly string[];
  readonly end: string | undefined;
} {
  let end: string | undefined;
  for (const { changes, isLast } of pages) {
    const last = isLast ? undefined : changes.at(-1)?.key;
    if (last !== undefined && (end === undefined || precedes(last, end))) end = last;
  }
  const states = pages.map(({ changes, clock }) => {
    const byKey = new Map(changes.map(({ key, versions }) => [key, versions]));
    // A node that omits a key has no value for it. Its clock covers the writes that it has seen, so
    // the merge drops those of them that other pages still list: they were deleted.
    return (key: string): Versions => byKey.get(key) ?? { siblings: [], context: clock };
  });
  const listed = new Set(pages.flatMap(({ changes }) => changes.map(({ key }) => key)));
  const keys = [...listed].filter((key) => {
    if (end !== undefined && precedes(end, key)) return false;
    return states.map((stateOf) => stateOf(key)).reduce(merge).siblings.length > 0;
  });
  return { keys, end };
}
