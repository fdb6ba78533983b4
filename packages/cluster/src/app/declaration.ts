import type { Locks, LocksOptions } from "@quorate/distributed-lock";
import type { ExtendedKvClient } from "@quorate/kv";
import type { ProxyHandlerOptions } from "@quorate/load-balancer/http";
import type { QueueClient } from "@quorate/message-queue";
import type { RateLimitOptions } from "../gateway/administration/rate-limit.ts";
import type { HealthLimits } from "../nodes/cluster-health.ts";
import type { ApiResponse } from "../gateway/http/answers.ts";
import type { ApiRoute } from "../gateway/http/api.ts";
import type { Restore } from "../nodes/backup/restore.ts";
import type { ClusterDirectory } from "../nodes/cluster-directory.ts";
import type { StoreOptions } from "../nodes/connected-nodes.ts";
import type { CreateTransport } from "../nodes/known-nodes.ts";
import type { Setting } from "../nodes/machines/cluster-file.ts";
import type { NodeStart } from "../nodes/node-processes.ts";
import type { JoinedCluster } from "../nodes/joined-cluster.ts";
import type { NodeOptions } from "../nodes/start-node.ts";
import type { SupervisedProgram } from "../supervisor/supervised-program.ts";
import type { AppGateway, GatewayContext } from "./gateway-context.ts";

/**
 * The stores, services and background processes of a cluster. Every process of the cluster
 * evaluates the same declaration and runs only its own part. Names consist of lowercase letters,
 * digits and hyphens.
 *
 * @typeParam Process the form of the background processes. `defineCluster` accepts both
 *   `ProcessDeclaration` and `RunDeclaration`.
 */
export interface ClusterDeclaration<
  Store extends string = string,
  Settings extends object = object,
  Gateway extends AppGateway = AppGateway,
  Process = ProcessDeclaration<Store, Settings>,
  Queue extends boolean = false,
> {
  /** Name of the program in its help and messages: lowercase letters, digits and hyphens. */
  readonly name: string;
  /** The module that every process runs, as a path or file URL. Usually `import.meta.url`. */
  readonly program: string | URL;
  /**
   * Names of the replicated key-value stores. Each is its own consensus group on all nodes. A
   * name that is added later creates a store, and removing a name keeps its data. A function derives
   * the stores from the settings, and can add files and leaderless stores.
   */
  readonly stores: readonly Store[] | ((settings: Settings) => StoreOptions);
  /**
   * Whether the nodes run a message queue, which services and background processes get as
   * `context.queue`. It can be added later, and removing the option keeps its data. Let
   * `defineCluster` infer its type arguments, because the last one must then be `true`.
   *
   * @default false
   */
  readonly queue?: Queue;
  /**
   * The thresholds of the gateway's alerts. The table `[alerts]` of `cluster.toml` overrides them.
   *
   * @default the defaults of `HealthLimits`
   */
  readonly alerts?: HealthLimits;
  /**
   * Maximum size of each store, including its history. At least 1 MiB. `quota_bytes` in `cluster.toml`
   * overrides it. It applies to a new cluster; later, call a store's `configure`.
   *
   * @default 2_147_483_648
   */
  readonly quotaBytes?: number;
  /** Stateless HTTP services by name. The gateway balances requests over their instances. */
  readonly services?: Readonly<
    Record<string, ServiceDeclaration<Store, Settings, WithQueue<Queue>>>
  >;
  /** Background processes by name. They receive no HTTP requests. */
  readonly processes?: Readonly<Record<string, Process>>;
  /**
   * Time in which a handler must begin its response, in ms. The client then gets 504. It is also
   * the time that requests in flight have to finish when a gateway or a service stops.
   *
   * @default 7_000
   */
  readonly requestTimeoutMs?: number;
  /**
   * A node whose event loop is blocked for this long is killed, and so restarted. At least 1,000 ms,
   * or `Infinity`. The time in which it starts or loads a store's snapshot does not count.
   *
   * @default a node is never killed, and logs a warning after 30 s
   */
  readonly maxNodeBlockedMs?: number;
  /**
   * Whether a process that `up` or `start` restarts gets the current values of `--env-file`, instead
   * of those with which the cluster started. `watch` implies it.
   *
   * @default false
   */
  readonly rereadEnvFiles?: boolean;
  /**
   * Whether the errors of handlers and `context.warn` go to the logger of `setLogger`, instead of
   * the output of their service or background process.
   *
   * @default false
   */
  readonly useLogger?: boolean;
  /**
   * Called in each process after a graceful stop, for example to flush traces. It may take 2 s.
   * Processes end with `process.exit`, so Node.js emits no `beforeExit` event.
   */
  readonly beforeExit?: () => unknown;
  /** Options for `context.locks`. With `false`, the lock package is not loaded. @default {} */
  readonly locks?: LocksOptions | false;
  /** Settings that are fixed when the cluster is created, such as a hash ring. */
  readonly settings?: SettingsDeclaration<Settings>;
  /**
   * Loads the wiring of a node. It is called only in node processes.
   *
   * @default the declared stores on Raft, with one shared write-ahead log
   */
  readonly node?: () => Promise<NodeWiring<Settings>>;
  /**
   * Creates the gateway, without starting it.
   *
   * @default (context) => context.createGateway()
   */
  readonly gateway?: (context: GatewayContext<Settings>) => Gateway | Promise<Gateway>;
}

/** The functions that assemble a node. */
export interface NodeWiring<Settings> {
  readonly configure: ConfigureNode<Settings>;
  /** Called first, because the settings may come from other nodes. @default TCP */
  readonly createTransport?: CreateTransport;
}

/** Returns the options of a node. `NodeOptions<any>` because each program has its own config. */
// oxlint-disable-next-line typescript/no-explicit-any
export type ConfigureNode<Settings> = (start: NodeStart, settings: Settings) => NodeOptions<any>;

/** Options that services and background processes have in common. */
export interface InstanceOptions {
  /** Number of processes on a single machine, at most 64. @default 2 for a service, 1 otherwise */
  readonly instances?: number;
  /** Names the instances on a single machine, counted from 1. @default "NAME-1", "NAME-2", ... */
  readonly id?: (number: number) => string;
  /** The table in `cluster.toml` that lists the instances. @default the name */
  readonly table?: string;
  /** Help text of the command that runs one instance from `cluster.toml`. */
  readonly description?: string;
  /**
   * An instance whose event loop is blocked for this long is killed, and so restarted. At least
   * 1,000 ms, or `Infinity`. The time in `start` does not count. Without this option, a service is
   * killed only if a request blocks it before its handler has returned, and a background process
   * with `start` is never killed. They log a warning instead.
   *
   * @default 30_000, or for a service twice `requestTimeoutMs` if that is more
   */
  readonly maxBlockedMs?: number;
  /**
   * The time that an instance has to stop, in ms, after which it is ended with a message. It applies
   * to SIGTERM, Ctrl-C, `restart` and `--watch`. Under `up`, a background process that sets it or has
   * job workers stops before the gateway and the services, unless it `listens`. 0 means the default.
   *
   * @default 5_000 when `up` stops or reloads, but 1_000 to reload a service; `requestTimeoutMs`
   *   plus 8_000 for `restart`; no limit for a signal to the instance itself. The longest
   *   `stopTimeoutMs` of the instance's job workers is added
   */
  readonly stopTimeoutMs?: number;
}

/** A stateless HTTP service. It needs either `fetch` or `routes`. */
export interface ServiceDeclaration<
  Store extends string = string,
  Settings extends object = object,
  Extra = unknown,
> extends InstanceOptions {
  /** Handles every request under `path`. A Hono app's `fetch` gets the context as `c.env`. */
  readonly fetch?: FetchHandler<Store, Settings, Extra>;
  /**
   * With `fetch`: the prefix of the service's paths, which is not removed from requests. If a
   * service has the path `/`, the dashboard and the admin routes are under `/_cluster/`.
   *
   * @default "/"
   */
  readonly path?: string;
  /** With `fetch`: options of the gateway's reverse proxy for this service. */
  readonly proxy?: Pick<
    ProxyHandlerOptions,
    "forwarding" | "idleTimeoutMs" | "maxRequestBodyBytes"
  >;
  /**
   * Whether clients reach the service without a cluster token. It must then authenticate them
   * itself. The admin routes still need their tokens.
   *
   * @default false
   */
  readonly isPublic?: boolean;
  /**
   * Keeps a request that may have frozen or ended its instance from the last healthy one. After a
   * timeout it fails, and after a crash it waits up to 5 s for the instance to return.
   *
   * @default false
   */
  readonly protectLastInstance?: boolean;
  /**
   * Instead of `fetch`: JSON routes by method and path, such as `PUT /rooms/:room`. If there is a
   * `GET /health/ready`, the gateway uses it as the health check.
   */
  readonly routes?: Readonly<Record<string, Route<Store, Settings, Extra>>>;
  /** Called in each instance before it accepts requests, and again after a restore. */
  readonly start?: (
    context: ProcessContext<Store, Settings> & Extra,
  ) => Promise<StartedService | void> | StartedService | void;
  /** The service's name in the registry. @default the name */
  readonly registeredAs?: string;
  /**
   * Priority of an instance on a single machine, counted from 1. The gateway uses the healthy
   * instances with the lowest value, and the others stand by.
   *
   * @default 0 for all
   */
  readonly priority?: (number: number) => number;
}

/** A web-standard handler. `request.signal` aborts when the client leaves or the time is up. */
export type FetchHandler<
  Store extends string = string,
  Settings extends object = object,
  Extra = unknown,
> = (
  request: Request,
  context: ProcessContext<Store, Settings> & Extra,
) => Promise<Response> | Response;

/** The result of a service's `start`. */
export interface StartedService {
  /** Called after the service has stopped accepting requests, while the stores are still open. */
  stop?(): unknown;
}

/** A handler, or a handler with JSON schemas for the parts of the request. */
export type Route<
  Store extends string = string,
  Settings extends object = object,
  Extra = unknown,
> =
  | RouteHandler<Store, Settings, Extra>
  | {
      /**
       * JSON Schemas (draft 7 or 2020-12) for `params`, `query`, `headers` and `body`. A violation
       * gets 400. A string in the first three is converted to the declared type if it is invalid
       * as a string. Valid defaults are applied, except to the body of a PATCH and inside `anyOf`,
       * `oneOf` or `not`.
       */
      readonly schemas?: ApiRoute["schemas"];
      readonly handle: RouteHandler<Store, Settings, Extra>;
      /**
       * Whether a duplicate of the write is harmless even if it is applied after later writes, as
       * with a create-only write. The gateway then retries it if an instance fails.
       *
       * @default false
       */
      readonly isRepeatable?: boolean;
    };

/** A request to a route. Every parameter in the route's path has a value. */
export interface RouteRequest extends Omit<Parameters<ApiRoute["handle"]>[0], "params"> {
  readonly params: Readonly<Record<string, string>>;
}

/**
 * Handles a validated request. Build the response with `respond`, `problem` or `uncommitted`. A
 * thrown error, such as that of `committed`, is converted as by `errorResponse`.
 */
export type RouteHandler<
  Store extends string = string,
  Settings extends object = object,
  Extra = unknown,
> = (
  request: RouteRequest,
  context: ProcessContext<Store, Settings> & Extra,
) => Promise<ApiResponse> | ApiResponse;

/** A process that works in the background. It is restarted if it exits. */
export interface ProcessDeclaration<
  Store extends string = string,
  Settings extends object = object,
  Extra = unknown,
> extends InstanceOptions {
  /**
   * Whether other processes of the cluster can connect to `context.nodes.transport`. Its entries in
   * `cluster.toml` then need a port.
   *
   * @default false
   */
  readonly listens?: boolean;
  /**
   * Starts the work and returns without waiting for it. It is called again after a restore. Stop
   * the work when `context.signal` aborts, or return an object with `stop`.
   */
  readonly start: (
    context: ProcessContext<Store, Settings> & Extra,
  ) => Promise<StartedProcess | void> | StartedProcess | void;
}

/** A background process that is one long-running function. */
export interface RunDeclaration<
  Store extends string = string,
  Settings extends object = object,
  Extra = unknown,
> extends InstanceOptions {
  /** Same as in `ProcessDeclaration`. @default false */
  readonly listens?: boolean;
  /**
   * Does the work until `context.signal` aborts, and then returns or throws an `AbortError`. If it
   * throws or returns earlier, the process exits and is restarted. It is called again after a
   * restore.
   */
  readonly run: (context: ProcessContext<Store, Settings> & Extra) => Promise<unknown>;
}

/** A declaration whose background processes can have either form. */
export type AnyDeclaration<
  Store extends string = string,
  Settings extends object = object,
  Gateway extends AppGateway = AppGateway,
  Queue extends boolean = false,
> = ClusterDeclaration<
  Store,
  Settings,
  Gateway,
  | ProcessDeclaration<Store, Settings, WithQueue<Queue>>
  | RunDeclaration<Store, Settings, WithQueue<Queue>>,
  Queue
>;

/** The result of a background process's `start`. */
export interface StartedProcess extends Omit<SupervisedProgram, "stop"> {
  stop?(): unknown;
}

/** The cluster as a route handler or a background process sees it. */
export interface ProcessContext<
  Store extends string = string,
  Settings extends object = object,
> extends JoinedCluster<Settings> {
  /** A client for each declared store. Operations time out after 5 s. */
  readonly stores: Readonly<Record<Store, ExtendedKvClient>>;
  /** Locks shared by the whole cluster. Their `metadata` defaults to this instance's ID. */
  readonly locks: Locks;
  /** Aborts when the process stops, or pauses for a restore. */
  readonly signal: AbortSignal;
}

/** What `queue: true` adds to a context, as in `ProcessContext<Store> & WithQueue`. */
export type WithQueue<Queue extends boolean = true> = Queue extends true
  ? {
      /** A client of the cluster's queue. Calls time out after 5 s. The cluster closes it. */
      readonly queue: QueueClient;
    }
  : unknown;

/** Creates and checks the settings that a cluster stores when it is created. */
export interface SettingsDeclaration<Settings extends object> {
  /** JSON schemas of the keys that `cluster.toml` may have at its top level. */
  readonly schemas?: Readonly<Record<string, Setting>>;
  /**
   * Returns the settings for a new cluster, as JSON. An existing cluster ignores the result.
   *
   * @param requested `StartOptions.settings`, or the keys of `cluster.toml`
   * @param backup the backup that will be restored into the new cluster
   */
  readonly create: (requested: Readonly<Record<string, unknown>>, backup?: Restore) => Settings;
  /**
   * Throws if the cluster in a local data directory cannot be started with these options. It may
   * return the stored values by option name; `start` then rejects `settings` that differ from them.
   */
  readonly check?: (
    directory: ClusterDirectory<Settings>,
    options: StartOptions,
  ) => Readonly<Record<string, string | number>> | void;
  /**
   * Throws if this program cannot use the backup. `backup restore` calls it before its first write,
   * because that command restores into a running cluster, which `create` made without the backup.
   */
  readonly checkBackup?: (backup: Restore) => void;
}

/** Options for starting a cluster on this machine. */
export interface StartOptions {
  /** The data directory. It is created if missing, and locked while the cluster runs. */
  readonly directory: string;
  /** Nodes of a new cluster: 1, 3, 5 or 7. @default those in the directory, or 3 */
  readonly nodes?: number | undefined;
  /** The gateway's port on 127.0.0.1. With 0, any free port. @default 8_080 */
  readonly port?: number | undefined;
  /** Overrides the declared number of instances, by the name of the service or process. */
  readonly instances?: Readonly<Record<string, number | undefined>> | undefined;
  /** Passed to the declaration's `settings.create`. */
  readonly settings?: Readonly<Record<string, unknown>> | undefined;
  /** Directory of the keys that encrypt all stored data. @default no encryption */
  readonly keys?: string | undefined;
  /** Restores a backup from this directory or `s3://BUCKET/PREFIX` into a new cluster. */
  readonly restore?: string | undefined;
  /** With `restore`, selects the last backup made by this time, in ms since 1970. */
  readonly at?: number | undefined;
  /** Limits the requests of each client. @default no limit */
  readonly rateLimit?: RateLimitOptions | undefined;
  /** Adds dashboard buttons that kill, pause and cut off processes. Not for production. @default false */
  readonly isDemo?: boolean | undefined;
  /**
   * Whether `start` waits for every background process, and rejects if one cannot start. With
   * `false`, as under `up`, it waits at most 10 s for them, and one that fails is restarted. The
   * gateway serves requests meanwhile in both cases.
   *
   * @default true
   */
  readonly requireProcesses?: boolean | undefined;
  /** Restarts the services and background processes when a module of theirs is saved. @default false */
  readonly watch?: boolean | undefined;
  /**
   * The service or background process to debug, by its name or the ID of an instance. Only that
   * instance runs, so that it gets all the work, and it has no watchdog.
   */
  readonly inspect?: string | undefined;
  /** With `inspect`, the debugger's port on 127.0.0.1. With 0, any free port. @default 9_229 */
  readonly inspectPort?: number | undefined;
  /** Aborting it before `start` resolves stops all processes, and rejects with its reason. */
  readonly signal?: AbortSignal | undefined;
}
