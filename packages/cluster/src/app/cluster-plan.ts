/** Validates a declaration and applies its defaults. The rest of this directory reads the result. */
import { isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import {
  describeValue,
  is,
  type OptionRules,
  required,
  type Rule,
  Validator,
} from "@quorate/runtime/options/internal";
import { ClusterError } from "../cluster-error.ts";
import { HEALTH_LIMIT_RULES } from "../gateway/health-rules.ts";
import { ADMIN_PATH, REQUEST_TIMEOUT_MS } from "../gateway/http/service-protocol.ts";
import type { Restore } from "../nodes/backup/restore.ts";
import type { ClusterDirectory } from "../nodes/cluster-directory.ts";
import type { StoreOptions } from "../nodes/connected-nodes.ts";
import type { FileFormat, ReachedBy, Setting } from "../nodes/machines/cluster-file.ts";
import { ADDED_QUEUE, addedParts, mergeParts } from "../nodes/part-list.ts";
import type {
  AnyDeclaration,
  InstanceOptions,
  NodeWiring,
  ProcessDeclaration,
  RunDeclaration,
  ServiceDeclaration,
  SettingsDeclaration,
} from "./declaration.ts";
import {
  type DeclaredParts,
  hasQueue,
  initialParts,
  missingRecord,
  recordOf,
  type StoredNames,
  withoutParts,
} from "./stored-parts.ts";
import type { Exchange } from "./store-checks.ts";

export const MAX_REQUEST_TIMEOUT_MS = 3_600_000;
type Instances = Required<Omit<InstanceOptions, "maxBlockedMs" | "stopTimeoutMs">> & {
  readonly name: string;
};

/** A declared service or background process, with its defaults applied. */
export type ProcessKind = Instances &
  (
    | { readonly service: ServiceDeclaration; readonly process?: undefined }
    | { readonly process: ProcessDeclaration | RunDeclaration; readonly service?: undefined }
  );

/**
 * The setting that holds a chosen quota. It is stored, because a node that replayed its log with
 * another quota would apply other writes than the first time.
 */
interface StoredQuota {
  readonly $quotaBytes?: number | undefined;
}

type DeclaredStores = Omit<StoreOptions, "laterShards">;

export const validate: Validator = new Validator(invalid);

/** Maximum instances of one kind on a single machine. */
const MAX_INSTANCES = 64;
export const INSTANCE_COUNT: Rule = is.integer({ min: 0, max: MAX_INSTANCES });
/** Names become commands, TOML tables, directories and names in certificates. */
export const NAME: Rule = {
  expected: "a name of at most 31 lowercase letters, digits and hyphens that starts with a letter",
  accepts: (value) => typeof value === "string" && /^[a-z][a-z0-9-]{0,30}$/.test(value),
};

const MIN_QUOTA_BYTES = 2 ** 20;
const QUOTA_KEY = "quota_bytes";
const QUOTA_SETTING: Setting = {
  type: "integer",
  minimum: MIN_QUOTA_BYTES,
  description: `an integer of at least ${MIN_QUOTA_BYTES}`,
};

/** The built-in commands. Each service or process adds a command with its own name. */
const COMMANDS = "up node gateway status config nodes backup locks keys certs token fs help";
/** The built-in top-level keys of `cluster.toml`, where each service or process adds a table. */
const FILE_KEYS = "cluster data certificates keys listen tokens log alerts nodes gateways";
/** Groups and directories that every node has. */
const NODE_PARTS = "coordination config raft queue files";
/** `cluster.json` stores the settings next to these fields. */
const MANIFEST_FIELDS =
  "version clusterId nodeIds founders formerIds change hasStarted isRestoring storeNames $stores $queue $quotaBytes";
const ROUTE = /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) \/\S*$/;
/** The first path segments of the admin routes, unless they are under `ADMIN_PATH`. */
const ADMIN_SEGMENTS =
  "alerts backup config dashboard events files healthz keys locks metrics nodes processes status stores";

const BLOCKED_MS = is.either(is.integer({ min: 1_000, max: 2 ** 31 - 1 }), is.oneOf(Infinity));
const DECLARATION: OptionRules<AnyDeclaration> = {
  name: required(NAME),
  program: required({
    expected: "an absolute path or a file URL, such as import.meta.url",
    accepts: (value) =>
      (value instanceof URL && value.protocol === "file:") ||
      (typeof value === "string" && (value.startsWith("file:") || isAbsolute(value))),
  }),
  stores: required(is.either(is.arrayOf(NAME), is.function)),
  queue: is.boolean,
  quotaBytes: is.integer({ min: MIN_QUOTA_BYTES }),
  services: is.object(),
  processes: is.object(),
  requestTimeoutMs: is.integer({ min: 1, max: MAX_REQUEST_TIMEOUT_MS }),
  maxNodeBlockedMs: BLOCKED_MS,
  rereadEnvFiles: is.boolean,
  useLogger: is.boolean,
  alerts: is.options(HEALTH_LIMIT_RULES),
  locks: is.either(is.object(), is.oneOf(false)),
  settings: is.options<SettingsDeclaration<object>>({
    schemas: is.object(),
    create: required(is.function),
    check: is.function,
    checkBackup: is.function,
  }),
  beforeExit: is.function,
  node: is.function,
  gateway: is.function,
};
const STORES: OptionRules<DeclaredStores> = {
  shards: required(is.arrayOf(is.nonEmptyString)),
  queue: is.boolean,
  files: is.boolean,
  leaderless: is.arrayOf(is.nonEmptyString),
  timeoutMs: is.anything,
  backup: is.object(),
};
const INSTANCES: OptionRules<InstanceOptions> = {
  instances: INSTANCE_COUNT,
  id: is.function,
  table: NAME,
  description: is.string,
  maxBlockedMs: BLOCKED_MS,
  stopTimeoutMs: is.number({ min: 0, max: Infinity }),
};
const SERVICE: Rule = is.options<ServiceDeclaration>({
  ...INSTANCES,
  fetch: is.function,
  path: {
    expected: 'a path such as "/" or "/api/v1", without a trailing slash',
    accepts: (value) => typeof value === "string" && /^(\/|(\/[A-Za-z0-9.][\w.~-]*)+)$/.test(value),
  },
  proxy: is.options<NonNullable<ServiceDeclaration["proxy"]>>({
    forwarding: is.object(),
    idleTimeoutMs: is.integer({ min: 1 }),
    maxRequestBodyBytes: is.integer({ min: 0 }),
  }),
  isPublic: is.boolean,
  protectLastInstance: is.boolean,
  routes: is.object(),
  start: is.function,
  registeredAs: is.nonEmptyString,
  priority: is.function,
});
const PROCESS: Rule = is.options<ProcessDeclaration>({
  ...INSTANCES,
  listens: is.boolean,
  start: required({ ...is.function, expected: "a function, unless the process has run" }),
});
const RUN_PROCESS: Rule = is.options<RunDeclaration>({
  ...INSTANCES,
  listens: is.boolean,
  run: required(is.function),
});
const ROUTE_OBJECT: Rule = {
  ...is.options<{ schemas?: object; handle: unknown; isRepeatable?: boolean }>({
    schemas: is.object(),
    handle: required(is.function),
    isRepeatable: is.boolean,
  }),
  expected: "a function or { schemas, handle }",
};

/** A validated declaration. */
export class ClusterPlan {
  readonly declaration: AnyDeclaration;
  /** Path of the module that child processes run. */
  readonly program: string;
  /** The services, followed by the background processes. */
  readonly kinds: readonly ProcessKind[];
  /** The tables and settings of the cluster's `cluster.toml`. */
  readonly format: FileFormat<string>;
  readonly requestTimeoutMs: number;
  /** The time that this process gives a `fetch` handler. It is raised for a debugger. */
  fetchTimeoutMs: number;

  /** @throws {ClusterError} `invalid-option`. */
  constructor(given: AnyDeclaration) {
    const declaration = validate.options("defineCluster", given, DECLARATION);
    const { program, stores, settings } = declaration;
    if (typeof stores !== "function") checkStoreNames(stores);
    this.declaration = declaration;
    const isPath = typeof program === "string" && !program.startsWith("file:");
    this.program = isPath ? program : fileURLToPath(program);
    this.kinds = kindsOf(declaration);
    this.requestTimeoutMs = declaration.requestTimeoutMs ?? REQUEST_TIMEOUT_MS;
    this.fetchTimeoutMs = this.requestTimeoutMs;
    const tables = this.kinds.map(({ table, service, process }): [string, ReachedBy] => [
      table,
      service || process.listens ? "peers" : "nobody",
    ]);
    const serviceTables = this.kinds.filter(({ service }) => service).map(({ table }) => table);
    this.format = {
      kinds: { nodes: "peers", ...Object.fromEntries(tables), gateways: "public" },
      required: ["nodes", ...serviceTables, "gateways"],
      settings: { [QUOTA_KEY]: QUOTA_SETTING, ...settings?.schemas },
      ...(fetchPaths(declaration).includes("/") && { adminPath: ADMIN_PATH }),
    };
  }

  /** @throws {ClusterError} `invalid-option` if no service or process has this name. */
  kind(name: string): ProcessKind {
    const found = this.kinds.find((kind) => kind.name === name);
    if (found) return found;
    const known = this.kinds.map((kind) => kind.name).join(", ") || "none";
    throw invalid(`unknown service or process ${describeValue(name)}; declared: ${known}`);
  }

  /** Returns the settings for a new cluster. They include its initial stores and queue. */
  createSettings(
    requested: Readonly<Record<string, unknown>>,
    backup?: Restore,
    quotaBytes: number | undefined = this.declaration.quotaBytes,
  ): object {
    const { settings } = this.declaration;
    const created = settings ? settings.create(requested, backup) : {};
    validate.argument("the result of settings.create", created, is.object());
    for (const key of Object.keys(created)) requireUnreserved("a setting", key, MANIFEST_FIELDS);
    const all = quotaBytes === undefined ? created : { ...created, $quotaBytes: quotaBytes };
    try {
      return { ...all, ...recordOf(this.#declaredParts(all)) };
    } catch {
      // An existing cluster ignores these settings, so they may be incomplete. A new one calls
      // `stores` again when it starts, and reports the error then.
      return all;
    }
  }

  /**
   * Returns the settings to add for declared parts (stores and the queue) that a local cluster
   * already has, but that its `cluster.json` does not record.
   */
  unrecordedParts(directory: ClusterDirectory, warn: (message: string) => void): object {
    return missingRecord(directory, this.#declaredParts(directory.settings), warn);
  }

  /** Separates the quota from the application's settings in a cluster file. */
  splitQuota(inFile: Readonly<Record<string, unknown>>): {
    readonly requested: Readonly<Record<string, unknown>>;
    readonly quotaBytes?: number | undefined;
  } {
    // If the application declares a setting with this key, the value is not the quota.
    if (this.format.settings?.[QUOTA_KEY] !== QUOTA_SETTING) return { requested: inFile };
    const { [QUOTA_KEY]: quotaBytes, ...requested } = inFile;
    return { requested, quotaBytes: quotaBytes as number | undefined };
  }

  /** @throws {ClusterError} `wrong-folder` if another application created the directory. */
  requireOwn({ path, application, settings: stored }: ClusterDirectory): void {
    const { name, stores, settings } = this.declaration;
    if (application !== undefined && application !== name) {
      throw new ClusterError(
        "wrong-folder",
        `${path} belongs to another application, ${describeValue(application)}; choose another ` +
          `directory, or after a rename set "$application" to "${name}" in its cluster.json`,
      );
    }
    // An older directory records no application, so the rest infers it from the stores and
    // settings. If the program computes those, its `stores` function or `settings.check` must
    // reject them.
    if (typeof stores === "function") return;
    const { storeNames } = stored as StoredNames;
    if (application === undefined && storeNames?.every((store) => !stores.includes(store))) {
      throw new ClusterError(
        "wrong-folder",
        `${path} belongs to another application: it has the stores ${storeNames.join(", ")}, ` +
          `and ${name} declares none of them; choose another directory`,
      );
    }
    if (settings || storeNames) return;
    const foreign = Object.keys(withoutParts(stored)).find((key) => key !== "$quotaBytes");
    if (foreign === undefined) return;
    throw new ClusterError(
      "wrong-folder",
      `${path} belongs to another application: it has the setting ${describeValue(foreign)}, ` +
        `but ${name} declares no settings; choose another directory`,
    );
  }

  /** Returns the declared parts, which services and processes use. */
  stores(settings: object): StoreOptions {
    const parts = this.#storesOption(settings);
    return this.declaration.queue ? { ...parts, queue: true } : parts;
  }

  #storesOption(settings: object): StoreOptions {
    const { stores } = this.declaration;
    if (typeof stores !== "function") return { shards: stores };
    return validate.options<DeclaredStores>(
      "the result of stores",
      stores(withoutParts(settings)),
      STORES,
    );
  }

  /**
   * Returns the parts as nodes and gateways see them: those that the cluster was created with,
   * even if they are no longer declared. `laterShards` names the other declared parts, which must
   * be added to the cluster, with `ADDED_QUEUE` for the queue.
   */
  clusterStores(settings: object): StoreOptions & Required<Pick<StoreOptions, "laterShards">> {
    return { ...this.stores(settings), ...initialParts(settings, this.#declaredParts(settings)) };
  }

  #declaredParts(settings: object): DeclaredParts {
    const { stores, queue } = this.declaration;
    const { shards, queue: queueOfFunction } = this.#storesOption(settings);
    const isList = typeof stores !== "function";
    return { shards, queue: queue || queueOfFunction, queueOfFunction, isList };
  }

  /**
   * Returns the difference if the program would add a store while it omits one of the cluster's.
   *
   * @param added the parts that were added to the cluster since it was created
   */
  exchangedStores(settings: object, added: readonly string[]): Exchange | undefined {
    const existing = [...this.clusterStores(settings).shards, ...addedParts(added).shards];
    const { shards } = this.stores(settings);
    const gained = shards.filter((name) => !existing.includes(name));
    const omitted = existing.filter((name) => !shards.includes(name));
    return gained.length > 0 && omitted.length > 0 ? { gained, omitted } : undefined;
  }

  /** Returns a warning if the cluster has stores that the program does not declare. */
  describeUndeclared(settings: object, existing: Iterable<string>): string | undefined {
    const { shards } = this.stores(settings);
    const undeclared = [...existing].filter((name) => !shards.includes(name));
    if (undeclared.length === 0) return undefined;
    return (
      `the cluster has stores that the program does not declare: ${undeclared.join(", ")}; ` +
      "their data is still replicated and backed up, and declaring them again gives access to it"
    );
  }

  async loadNode(): Promise<NodeWiring<object>> {
    const wiring = await this.declaration.node?.();
    return {
      ...wiring,
      configure: (start, settings) => {
        const { timeoutMs: _, backup: __, laterShards, ...stores } = this.clusterStores(settings);
        const { $quotaBytes: quotaBytes } = settings as StoredQuota;
        const quota = quotaBytes !== undefined && { quotaBytes };
        const options = wiring
          ? wiring.configure(start, withoutParts(settings))
          : { ...start, ...stores };
        // The parts in `shards` and `queue` start with the cluster's first nodes as their voters. A
        // part that was declared later has its own voters, so it starts from `addedStores`, once
        // the cluster has recorded it there. Until then, a queue that already has a directory on
        // this node keeps running: it was declared in another way before.
        const shards = options.shards.filter((name) => !laterShards.includes(name));
        const queue = laterShards.includes(ADDED_QUEUE)
          ? hasQueue(options.directory)
          : options.queue;
        const parts = mergeParts({ ...options, shards, queue }, stores);
        return { ...options, ...parts, ...quota, addedStores: start.addedStores };
      },
    };
  }
}

export function hasRun(process: ProcessDeclaration | RunDeclaration): process is RunDeclaration {
  const { start, run } = Object(process) as Partial<ProcessDeclaration & RunDeclaration>;
  return start === undefined && run !== undefined;
}

export function invalid(message: string): ClusterError {
  return new ClusterError("invalid-option", message);
}

/** @throws {ClusterError} `invalid-option` if a name occurs twice. */
export function requireUnique(what: string, names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) !== index);
  if (repeated !== undefined) throw invalid(`the ${what} "${repeated}" is declared twice`);
}

function requireUnreserved(what: string, name: string, reserved: string): void {
  if (!reserved.split(" ").includes(name)) return;
  throw invalid(`${what} cannot be named "${name}", which is reserved; choose another name`);
}

function checkStoreNames(stores: readonly string[]): void {
  validate.argument("stores", stores, is.arrayOf(NAME));
  if (stores.length === 0) throw invalid("stores must name at least one store");
  requireUnique("store", stores);
  for (const name of stores) requireUnreserved("a store", name, NODE_PARTS);
}

function kindsOf({ services = {}, processes = {} }: AnyDeclaration): ProcessKind[] {
  const kinds: ProcessKind[] = [];
  for (const [name, service] of Object.entries(services)) {
    validate.argument(`services.${name}`, service, SERVICE);
    if (!service.fetch && !service.routes) throw invalid(`services.${name} needs fetch or routes`);
    if (service.fetch && service.routes) {
      throw invalid(`services.${name} has both fetch and routes; declare two services`);
    }
    if (!service.fetch && (service.path ?? service.proxy)) {
      throw invalid(`services.${name} can have path and proxy only together with fetch`);
    }
    checkRoutes(`services.${name}.routes`, service);
    kinds.push({ ...withDefaults(name, service, "service"), service });
  }
  for (const [name, process] of Object.entries(processes)) {
    validate.argument(`processes.${name}`, process, hasRun(process) ? RUN_PROCESS : PROCESS);
    kinds.push({ ...withDefaults(name, process, "process"), process });
  }
  const names = kinds.map(({ name }) => name);
  const tables = kinds.map(({ table }) => table);
  const routes = Object.values(services).flatMap((service) => Object.keys(service.routes ?? {}));
  requireUnique("name", names);
  requireUnique("table", tables);
  requireUnique("route", routes);
  checkPaths(fetchPaths({ services }));
  return kinds;
}

function fetchPaths({ services = {} }: Pick<AnyDeclaration, "services">): string[] {
  return Object.values(services).flatMap(({ fetch, path = "/" }) => (fetch ? [path] : []));
}

function checkPaths(paths: readonly string[]): void {
  requireUnique("service path", paths);
  if (paths.includes("/")) return;
  for (const path of paths) {
    const [, first = ""] = path.split("/");
    requireUnreserved("the first segment of a service's path", first, ADMIN_SEGMENTS);
  }
}

function withDefaults(
  name: string,
  options: InstanceOptions,
  type: "service" | "process",
): Instances {
  const {
    instances = type === "service" ? 2 : 1,
    id = (number: number) => `${name}-${number}`,
    table = name,
    description = `Run one instance of the ${name} ${type} from a cluster file.`,
  } = options;
  validate.argument(`the name of a ${type}`, name, NAME);
  requireUnreserved(`a ${type}`, name, COMMANDS);
  requireUnreserved(`the table of a ${type}`, table, FILE_KEYS);
  return { name, instances, id, table, description };
}

function checkRoutes(owner: string, { routes = {} }: ServiceDeclaration): void {
  for (const [name, route] of Object.entries(routes)) {
    if (!ROUTE.test(name)) {
      const expected = 'a method and a path, such as "GET /rooms/:room"';
      throw invalid(`a key of ${owner} must be ${expected}, not ${describeValue(name)}`);
    }
    if (typeof route !== "function") validate.argument(`${owner}["${name}"]`, route, ROUTE_OBJECT);
  }
}
