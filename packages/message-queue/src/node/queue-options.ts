import type { RaftOptions } from "@quorate/raft";
import { NODE_OPTION_RULES } from "@quorate/replication/internal";
import { MEMBER_DEPENDENCY_RULES, MEMBER_OPTION_RULES } from "@quorate/replication/member/internal";
import type { MemberDependencies, MemberOptions } from "@quorate/replication/member";
import type { FileSystem } from "@quorate/runtime";
import { CLOCK_AND_RANDOM, is, type OptionRules, secret } from "@quorate/runtime/options/internal";
import type { NetworkAddress } from "@quorate/transport/tcp";
import type { ClientDependencies, ClientOptions } from "../client/queue-client.ts";
import { QueueError, validate } from "../queue-error.ts";

/** Options for `createMessageQueue`. Those of `MemberOptions`, other than `log`, need `listen`. */
export interface MessageQueueOptions
  extends
    ClientOptions,
    Omit<MemberOptions, "directory">,
    Pick<RaftOptions, "electionTimeoutMs" | "heartbeatMs" | "bootstrap"> {
  /**
   * Data directory. Each node needs its own; it is created if missing and locked while the node runs.
   * An explicit `undefined` throws, because it is usually an environment variable that is not set.
   *
   * @default none: everything is in memory, and is lost when the node stops
   */
  readonly directory?: string;
  /**
   * Addresses of the queue's nodes, spelled the same on every node; see `MemberOptions`. With your
   * own `transport`, the same as `voters`, but this node's name may be left out.
   */
  readonly peers?: readonly NetworkAddress[] | undefined;
  /** With your own `transport`, the names of the initial nodes. @default only this node */
  readonly voters?: readonly string[];
  /** Interval at which retention and compaction are applied, in ms. @default 60_000 */
  readonly cleanEveryMs?: number;
  /**
   * Log growth after which messages move to segment files; 1 KiB to 64 MiB. It overrides the
   * snapshot and catch-up limits in `log`.
   *
   * @default 8 MiB
   */
  readonly checkpointBytes?: number;
  /** Approximate maximum size of a segment file; 1 KiB to 256 MiB. @default 64 MiB */
  readonly segmentBytes?: number;
}

/** Options for a node that other processes reach by its address. */
export interface QueueNodeOptions extends Omit<MessageQueueOptions, "voters" | "bootstrap"> {
  readonly directory: string;
  /** Address on which the node serves other nodes and clients. */
  readonly listen: NetworkAddress;
}

export interface MessageQueueDependencies
  extends Partial<ClientDependencies>, Pick<MemberDependencies, "createTransport"> {
  /** The directory is locked only on the real disk, encrypted or not. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
}

/** Validated options, grouped by the layer that uses them. */
export interface QueueSettings extends Required<ClientOptions> {
  readonly directory: string | undefined;
  readonly cleanEveryMs: number;
  readonly checkpointBytes: number;
  readonly segmentBytes: number;
  readonly voters: readonly string[] | undefined;
  /** Set if the options ask for a node with an address. */
  readonly member: Omit<MemberOptions, "directory" | "log"> | undefined;
  readonly raft: Omit<RaftOptions, "directory" | "voters">;
}

type AllOptions = MessageQueueOptions & Pick<RaftOptions, "readLeases">;

const MIB = 1_024 * 1_024;
const { directory: _directory, log: LOG, ...ADDRESS_RULES } = MEMBER_OPTION_RULES;
/** Raft's options are accepted in `log` and next to it. */
const SHARED_RULES = {
  directory: is.nonEmptyString,
  readLeases: is.boolean,
  name: is.string,
  timeoutMs: is.integer({ min: 1 }),
  cleanEveryMs: is.integer({ min: 1 }),
  checkpointBytes: is.integer({ min: 1_024, max: 64 * MIB }),
  segmentBytes: is.integer({ min: 1_024, max: 256 * MIB }),
  ...NODE_OPTION_RULES,
};
const VOTERS = is.arrayOf(is.nonEmptyString);
const MEMBER_RULES: Partial<OptionRules<AllOptions>> = {
  ...SHARED_RULES,
  ...ADDRESS_RULES,
  log: LOG,
};
const NEEDS_ADDRESS = secret({
  expected: "omitted unless the node has listen, and neither voters nor a transport",
  accepts: () => false,
});
const NAMED_RULES: Partial<OptionRules<AllOptions>> = {
  // These are listed as valid, because the unknown option may be a misspelled `listen`.
  ...Object.fromEntries(Object.keys(ADDRESS_RULES).map((name) => [name, NEEDS_ADDRESS])),
  ...SHARED_RULES,
  voters: VOTERS,
  peers: is.anything, // Validated only if it is used.
  bootstrap: is.boolean,
  log: LOG,
};

/** `name` is accepted, so that a simulation's environment can be passed. */
const DEPENDENCY_RULES: OptionRules<MessageQueueDependencies & { name?: unknown }> = {
  transport: is.transport("request", "onRequest"),
  createTransport: MEMBER_DEPENDENCY_RULES.createTransport,
  ...CLOCK_AND_RANDOM,
  fileSystem: is.fileSystem(),
  name: is.anything,
};

/** @throws {QueueError} `invalid-option`. */
export function queueSettings(
  options: MessageQueueOptions,
  dependencies: MessageQueueDependencies,
): QueueSettings {
  const given: MessageQueueOptions = Object(options);
  const transport = dependencies?.transport;
  if ("directory" in given && given.directory === undefined)
    reject("directory is undefined; set it to a path, or omit the option for a queue in memory");
  if (given.join && transport && !given.voters)
    reject("join requires listen instead of a transport in the second argument");
  const hasAddress = (given.listen ?? given.advertise ?? given.join ?? given.peers) !== undefined;
  const isMember = hasAddress && !transport && !given.voters;
  const [checked] = validate.withDependencies<AllOptions, MessageQueueDependencies>(
    "createMessageQueue",
    options,
    (isMember ? MEMBER_RULES : NAMED_RULES) as OptionRules<AllOptions>,
    dependencies,
    DEPENDENCY_RULES,
  );
  const {
    directory,
    name = "queue",
    timeoutMs = 30_000,
    cleanEveryMs = 60_000,
    checkpointBytes = 8 * MIB,
    segmentBytes = 64 * MIB,
    voters,
    log,
    ...rest
  } = checked;
  const part = (isAddressOption: boolean): object =>
    Object.fromEntries(
      Object.entries(rest).filter(([key]) => key in ADDRESS_RULES === isAddressOption),
    );
  const settings = {
    directory,
    name,
    timeoutMs,
    cleanEveryMs,
    checkpointBytes,
    segmentBytes,
    voters,
    member: isMember ? part(true) : undefined,
    raft: { ...part(false), ...log },
  };
  if (isMember) {
    if (directory) return settings;
    reject("listen, advertise, peers and join require a directory; set one, or remove them");
  }
  if (!voters && rest.peers === undefined) return settings;
  if (!transport || !directory) {
    reject(
      `${voters ? "voters" : "peers"} requires a directory, and a transport in the second ` +
        "argument. For nodes with addresses, use directory, listen and peers",
    );
  }
  if (voters) return settings;
  validate.argument("peers", rest.peers, VOTERS);
  const peers = rest.peers as readonly string[];
  return { ...settings, voters: [...new Set([transport.nodeId, ...peers])].sort() };
}

function reject(message: string): never {
  throw new QueueError("invalid-option", message);
}
