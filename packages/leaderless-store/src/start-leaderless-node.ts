import {
  type LeaderlessNode,
  type LeaderlessNodeDependencies,
  type LeaderlessNodeOptions,
  startOnTransport,
} from "./leaderless-node.ts";
import {
  type ListeningDependencies,
  type ListeningLeaderlessNode,
  type ListeningLeaderlessNodeOptions,
  startListeningNode,
} from "./listening-node.ts";

/**
 * Starts a node that listens on an address. Resolves when it has loaded its log and serves
 * requests, without waiting for its peers. A failed start releases the port and the directory.
 *
 * @throws {LeaderlessError} `invalid-option`, or `invalid-data` if a log record cannot be parsed.
 * @throws {TransportError} `address-in-use`; `invalid-option` if the TLS credentials are unusable.
 * @throws {FileSystemError} `in-use` if another node uses the directory.
 * @throws {WalError} `damaged` if the log is corrupt.
 */
export function startLeaderlessNode(
  options: ListeningLeaderlessNodeOptions,
  dependencies?: Omit<LeaderlessNodeDependencies, "transport">,
): Promise<ListeningLeaderlessNode>;
/**
 * Starts a node on the caller's transport. Resolves when it has loaded its log and serves requests.
 *
 * @throws {LeaderlessError} `invalid-option`, or `invalid-data` if a log record cannot be parsed.
 * @throws {FileSystemError} `in-use` if another node uses the directory.
 * @throws {WalError} `damaged` if the log is corrupt.
 */
export function startLeaderlessNode(
  options: LeaderlessNodeOptions,
  dependencies: LeaderlessNodeDependencies,
): Promise<LeaderlessNode>;
export async function startLeaderlessNode(
  options: Partial<LeaderlessNodeOptions & ListeningLeaderlessNodeOptions> | undefined,
  dependencies?: Partial<LeaderlessNodeDependencies> & ListeningDependencies,
): Promise<LeaderlessNode> {
  const hasAddresses = (options?.listen ?? options?.peers) !== undefined;
  return hasAddresses && dependencies?.transport === undefined
    ? startListeningNode(options as ListeningLeaderlessNodeOptions, dependencies)
    : startOnTransport(
        options as LeaderlessNodeOptions,
        dependencies as LeaderlessNodeDependencies,
      );
}
