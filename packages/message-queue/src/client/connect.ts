import {
  ADDRESSES_RULE,
  MEMBER_DEPENDENCY_RULES,
  MEMBER_OPTION_RULES,
} from "@quorate/replication/member/internal";
import { type FileSystem, systemClock, systemRandom } from "@quorate/runtime";
import {
  CLOCK_AND_RANDOM,
  is,
  type OptionRules,
  required,
  type Rule,
} from "@quorate/runtime/options/internal";
import { validate } from "../queue-error.ts";
import {
  ConnectedQueueClient,
  type ConnectQueueDependencies,
  type ConnectQueueOptions,
} from "./connected-client.ts";
import { LeaderLink } from "./leader-link.ts";
import { type ClientDependencies, type ClientOptions, QueueClient } from "./queue-client.ts";

type NamedOptions = ClientOptions & {
  readonly nodes: readonly string[] | (() => readonly string[]);
};

const NODE_NAMES: Rule = {
  expected: "a non-empty array of node names, or a function that returns one",
  accepts: (value) => Array.isArray(value) && value.length > 0,
  items: is.nonEmptyString,
};
const NAMED_RULES: OptionRules<NamedOptions> = {
  nodes: required(is.anything),
  name: is.string,
  timeoutMs: is.integer({ min: 1 }),
};
const ADDRESS_RULES: OptionRules<ConnectQueueOptions> = {
  ...NAMED_RULES,
  nodes: required(ADDRESSES_RULE),
  clusterName: MEMBER_OPTION_RULES.clusterName,
  tls: MEMBER_OPTION_RULES.tls,
};
/** `name` is accepted, so that a node's dependencies can be passed. */
const DEPENDENCY_RULES: OptionRules<
  Partial<ClientDependencies> & ConnectQueueDependencies & { name?: unknown }
> = {
  transport: is.transport("request"),
  createTransport: MEMBER_DEPENDENCY_RULES.createTransport,
  ...CLOCK_AND_RANDOM,
  name: is.anything,
  fileSystem: is.anything,
};

/**
 * Creates a client for nodes that were started with `listen`. It connects on first use, follows
 * membership changes, and has a unique node ID, so any number of processes can share the options.
 *
 * @throws {QueueError} `invalid-option`.
 * @throws {TransportError} `invalid-option` if the TLS credentials are unusable.
 */
export function connectMessageQueue(
  options: ConnectQueueOptions,
  dependencies?: ConnectQueueDependencies & { readonly transport?: undefined },
): ConnectedQueueClient;
/**
 * Creates a client on your own transport. It sends no request until it is used.
 *
 * @param options `nodes` lists the names of the nodes on the transport. Pass a function if they
 * can change.
 * @throws {QueueError} `invalid-option`.
 */
export function connectMessageQueue(
  options: ClientOptions & { readonly nodes: readonly string[] | (() => readonly string[]) },
  dependencies: ClientDependencies,
): QueueClient;
export function connectMessageQueue(
  options: ConnectQueueOptions | NamedOptions,
  dependencies?: Partial<ClientDependencies> | ConnectQueueDependencies,
): QueueClient {
  const given: Partial<ClientDependencies> & { fileSystem?: FileSystem } = Object(dependencies);
  const { transport, clock = systemClock, random = systemRandom, fileSystem } = given;
  // The rule for an array names the element that is wrong.
  if (!transport && Array.isArray(options?.nodes))
    validate.argument("nodes", options.nodes, MEMBER_OPTION_RULES.peers);
  const [checked] = validate.withDependencies(
    "connectMessageQueue",
    options,
    transport ? NAMED_RULES : ADDRESS_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const { name = "queue", timeoutMs = 30_000 } = checked;
  const shared = { name, timeoutMs, clock, random };
  if (!transport) return new ConnectedQueueClient(checked as ConnectQueueOptions, given, shared);
  const names = checked.nodes as NamedOptions["nodes"];
  const nodes = typeof names === "function" ? names : () => names;
  validate.argument("nodes", nodes(), NODE_NAMES);
  return new QueueClient(new LeaderLink({ ...shared, nodes, transport }), fileSystem);
}
