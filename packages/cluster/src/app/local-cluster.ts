/** Runs a declared cluster on one machine: this process is the supervisor and the gateway. */
import { join } from "node:path";
import { CleanupStack } from "@quorate/runtime/internal";
import { pause, systemClock } from "@quorate/runtime";
import { is, messageOf, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkPackageFile } from "@quorate/runtime/package-files/internal";
import { ClusterError } from "../cluster-error.ts";
import { openAdminToken, writeLoginPage } from "../gateway/admin-token.ts";
import { RATE_LIMIT_RULES } from "../gateway/administration/rate-limit.ts";
import { drainConnections } from "../gateway/http/connections.ts";
import { recordPort, removePort } from "../gateway/local-port.ts";
import type { Restore } from "../nodes/backup/restore.ts";
import {
  type ClusterDirectory,
  makeDataDirectory,
  openClusterDirectory,
  requireOptions,
} from "../nodes/cluster-directory.ts";
import { ClusterNodes, type ClusterNodesOptions } from "../nodes/cluster-nodes.ts";
import { describeOtherQuotas, type Exchange, renameError } from "./store-checks.ts";
import { requireNoRestore } from "../nodes/backup/restore-marker.ts";
import { knownToken } from "../nodes/machines/access.ts";
import { lockDirectory } from "../supervisor/directory-lock.ts";
import { rereadEnvFiles } from "../supervisor/env-files.ts";
import { listenLocally, requireFree } from "../supervisor/free-ports.ts";
import { stderrPrinter } from "../supervisor/process-output.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { createAppGateway } from "./app-gateway.ts";
import {
  type ClusterPlan,
  INSTANCE_COUNT,
  invalid,
  NAME,
  requireUnique,
  validate,
} from "./cluster-plan.ts";
import type { StartOptions } from "./declaration.ts";
import type { Development } from "./development-child.ts";
import type { AppGateway } from "./gateway-context.ts";
import { openQueue } from "../nodes/open-queue.ts";
import { addedParts } from "../nodes/part-list.ts";
import { readStoredLogs, recordLogs } from "./stored-logs.ts";
import { withoutParts } from "./stored-parts.ts";

/** A cluster that runs on this machine. */
export interface LocalCluster<
  Settings extends object = object,
  Gateway extends AppGateway = AppGateway,
> extends AsyncDisposable {
  /** The gateway's URL, without a trailing slash. */
  readonly url: string;
  /** Absolute path. */
  readonly dataDirectory: string;
  /** The token for the admin routes. It is stored in the data directory, as `admin-token`. */
  readonly adminToken: string;
  readonly settings: Settings;
  /** The nodes, with clients for the stores, membership changes and backups. */
  readonly nodes: ClusterNodes<Settings>;
  readonly gateway: Gateway;
  /** The instances of each service and background process, by its declared name. */
  readonly instances: Readonly<Record<string, readonly SupervisedProcess[]>>;
  /** Returns a node or an instance by its ID. @throws {ClusterError} `invalid-option`. */
  process(id: string): SupervisedProcess;
  /** Stops all processes and unlocks the data directory. Further calls have no effect. */
  stop(): Promise<void>;
}

/** Present in the stored settings from the creation of a cluster until its restore has finished. */
interface RestoreFlag {
  readonly isRestoring?: true;
}

const DEFAULT_PORT = 8_080;
/** A URL omits this port. */
const HTTP_PORT = 80;
const DEFAULT_INSPECT_PORT = 9_229;
const DEFAULT_NODES = 3;
const SLOW_START_MS = 60_000;
/** How long a start without `requireProcesses` waits for them, once the gateway serves. */
const BACKGROUND_WAIT_MS = 10_000;
const START_OPTIONS: OptionRules<StartOptions> = {
  directory: required(is.nonEmptyString),
  nodes: is.oneOf(1, 3, 5, 7),
  port: is.integer({ min: 0, max: 65_535 }),
  instances: is.object(),
  settings: is.object(),
  keys: is.nonEmptyString,
  restore: is.nonEmptyString,
  at: is.number(),
  rateLimit: is.options(RATE_LIMIT_RULES),
  isDemo: is.boolean,
  requireProcesses: is.boolean,
  watch: is.boolean,
  inspect: is.nonEmptyString,
  inspectPort: is.integer({ min: 0, max: 65_535 }),
  signal: is.abortSignal,
};

/** Resolves when every store has a leader and all processes are up. On failure, none is left. */
export async function startLocalCluster(
  plan: ClusterPlan,
  given: StartOptions,
): Promise<LocalCluster> {
  const options = validate.options("start", given, START_OPTIONS);
  if (options.at !== undefined && options.restore === undefined) {
    throw invalid("--at selects a backup to restore, so it needs --restore");
  }
  const ids = instanceIds(plan, options);
  const inspected = await findInspected(ids, options);
  for (const [name, own] of ids) {
    // With `watch`, a service defaults to one instance, because each reloads after every save.
    const isSingle = options.watch && options.instances?.[name] === undefined;
    if (isSingle && plan.kind(name).service) ids.set(name, own.slice(0, 1));
  }
  if (inspected) ids.set(inspected.name, [inspected.id]);
  checkPackageFile(plan.program, (message) => new ClusterError("node-failed", message));
  const cleanup = new CleanupStack();
  if (options.watch || plan.declaration.rereadEnvFiles) cleanup.add(rereadEnvFiles());
  try {
    const path = await makeDataDirectory(options.directory);
    const lock = await lockDirectory(path);
    cleanup.add(() => lock[Symbol.asyncDispose]());
    // The port and the backup are checked first, so that a mistake leaves no new cluster behind.
    await requireFree(options.port ?? DEFAULT_PORT);
    const backup = await openBackup(options);
    const { stores } = plan.declaration;
    if (typeof stores !== "function") backup?.requireStores(stores);
    const directory = await openDataDirectory(plan, { ...options, directory: path }, backup);
    return await startProcesses(plan, options, { directory, ids, backup, inspected }, cleanup);
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

/**
 * Reads the cluster in a data directory, or creates one there. The caller has locked the directory.
 *
 * @throws {ClusterError} `wrong-folder`.
 */
export async function openDataDirectory(
  plan: ClusterPlan,
  options: StartOptions,
  backup?: Restore,
): Promise<ClusterDirectory> {
  const { directory: path, nodes, settings: requested = {} } = options;
  const settings = {
    ...plan.createSettings(requested, backup),
    ...(backup && { isRestoring: true as const }),
  };
  const initial = { nodes: nodes ?? DEFAULT_NODES, settings, application: plan.declaration.name };
  const directory = await openClusterDirectory<RestoreFlag>(path, initial);
  if (directory.settings.isRestoring && !backup) {
    throw new ClusterError(
      "wrong-folder",
      `${path} holds an unfinished restore: delete it, and start again with --restore`,
    );
  }
  plan.requireOwn(directory);
  const own = { ...directory, settings: withoutParts(directory.settings) };
  const stored = plan.declaration.settings?.check?.(own, options) ?? {};
  requireOptions(directory, stored, { ...(requested as Record<string, string | number>), nodes });
  return directory;
}

async function openBackup({ restore, at, keys }: StartOptions): Promise<Restore | undefined> {
  if (restore === undefined) return undefined;
  const { Restore } = await import("../nodes/backup/restore.ts");
  return Restore.open(restore, { atMs: at, keys });
}

/** Returns the IDs of the instances of each service and background process. */
function instanceIds(plan: ClusterPlan, { instances = {} }: StartOptions): Map<string, string[]> {
  for (const [name, count] of Object.entries(instances)) {
    // Throws for an unknown name.
    plan.kind(name);
    if (count !== undefined) validate.argument(`instances.${name}`, count, INSTANCE_COUNT);
  }
  const counts = new Map(Object.entries(instances));
  const ids = new Map<string, string[]>();
  for (const kind of plan.kinds) {
    const length = counts.get(kind.name) ?? kind.instances;
    const own = Array.from({ length }, (_, index) => kind.id(index + 1));
    for (const id of own) {
      validate.argument(`the ID of an instance of ${kind.name}`, id, NAME);
      if (/^(n\d+|gateway)$/.test(id)) throw invalid(`the instance ID "${id}" is reserved`);
    }
    ids.set(kind.name, own);
  }
  requireUnique("instance ID", [...ids.values()].flat());
  return ids;
}

interface Inspected {
  readonly name: string;
  readonly id: string;
  readonly port: number;
}

async function findInspected(
  ids: Prepared["ids"],
  { inspect, inspectPort: port = DEFAULT_INSPECT_PORT }: StartOptions,
): Promise<Inspected | undefined> {
  if (inspect === undefined) return undefined;
  const all = [...ids].flatMap(([name, own]) => own.map((id) => ({ name, id, port })));
  const found = all.find(({ name, id }) => name === inspect || id === inspect);
  if (!found) {
    const known = [...new Set(all.map(({ name }) => name))].join(", ");
    throw invalid(`--inspect needs a service or background process (${known}), not ${inspect}`);
  }
  await requireFree(port).catch((cause: unknown) => {
    const message = `the debugger's port ${port} is in use: choose another with --inspect-port`;
    throw new ClusterError("address-in-use", message, { cause });
  });
  return found;
}

interface Prepared {
  readonly inspected: Inspected | undefined;
  readonly directory: ClusterDirectory;
  readonly ids: ReadonlyMap<string, readonly string[]>;
  readonly backup: Restore | undefined;
}

async function startProcesses(
  plan: ClusterPlan,
  {
    port = DEFAULT_PORT,
    keys,
    isDemo = false,
    rateLimit,
    requireProcesses = true,
    watch = false,
    signal,
  }: StartOptions,
  { directory, ids, backup, inspected }: Prepared,
  cleanup: CleanupStack,
): Promise<LocalCluster> {
  const dataDirectory = directory.path;
  const warn = (message: string): void => stderrPrinter().print("supervisor", message);
  const unrecorded = plan.unrecordedParts(directory, warn);
  const settings = { ...directory.settings, ...unrecorded };
  const application = plan.declaration.name;
  const parts = plan.clusterStores(settings);
  const added = Object.keys(directory.addedStores ?? {});
  const logs = await readStoredLogs(directory, [...parts.shards, ...addedParts(added).shards]);
  const options: ClusterNodesOptions = {
    ...parts,
    nodeId: "gateway",
    program: plan.program,
    keys,
    args: (start) => ["node", JSON.stringify({ ...start, application, settings, logs })],
  };
  const exchange = plan.exchangedStores(settings, added);
  const checked = exchange
    ? await requireNoRename(directory, options, exchange, signal)
    : directory;
  const nodes = await ClusterNodes.open(checked, options);
  cleanup.add(() => nodes.stop());
  const undeclared = plan.describeUndeclared(settings, nodes.stores.keys());
  if (undeclared) warn(undeclared);
  const instances = createInstances(plan, nodes, ids, (id) => {
    const inspectPort = id === inspected?.id ? inspected.port : undefined;
    return watch || inspected ? { isWatched: watch, inspectPort } : undefined;
  });
  const all = Object.values(instances).flat();
  const background = Object.entries(instances).filter(([name]) => plan.kind(name).process);
  const others = background.flatMap(([, each]) => each);
  const services = all.filter((each) => !others.includes(each));
  const watched = { nodes: nodes.processes.processes, services, others };
  // The background processes that alerts cover. Those that stop before the gateway are removed, so
  // that they are not reported as down.
  const monitored = [...others];
  const reloader =
    watch && new (await import("./reloader.ts")).Reloader(plan, dataDirectory, watched);
  const adminToken = await openAdminToken(dataDirectory);
  const localToken = knownToken("up", "admin", adminToken);
  const gateway = await createAppGateway(plan, {
    nodes,
    settings,
    instances,
    tls: undefined,
    processes: Object.fromEntries(background),
    administration: { others: monitored, isDemo, rateLimit, localToken },
    local: { dataDirectory, nodes },
    watched: watch ? services : undefined,
    inspected: inspected?.name,
    createSpare: (name) => createInstance(plan, nodes, name, `${name}-spare`, 0),
  });
  // These run in reverse order: the gateway drains, then the instances stop, then the nodes.
  cleanup.add(() => Promise.all(all.map((each) => each.stop())));
  cleanup.add(() => removePort(dataDirectory));
  cleanup.add(() => gateway.stop());
  // Before all of that, the background processes with a `stopTimeoutMs` or with job workers stop,
  // because their remaining work may call a service. One that `listens` stays up, since a service
  // may call it.
  cleanup.add(() => {
    const draining = background.flatMap(([name, each]) => {
      const { stopTimeoutMs, listens } = plan.kind(name).process!;
      return listens ? [] : each.filter(({ workersStopMs }) => stopTimeoutMs || workersStopMs > 0);
    });
    for (const each of draining) monitored.splice(monitored.indexOf(each), 1);
    const closing = draining.length > 0 && drainConnections(gateway.server.server);
    return Promise.all([closing, ...draining.map((each) => each.stop())]);
  });
  // The nodes start alone if a restore or the creation of new stores must finish before the first
  // request. So they do with a queue: a `start` that creates topics would time out waiting for
  // them.
  const { queue } = plan.declaration;
  const areNodesFirst = backup !== undefined || nodes.processes.hasNewStores || queue;
  if (areNodesFirst) await waitForStart(nodes.start(), nodes.processes.processes, signal);
  if (backup) await restoreInto(nodes, backup);
  const url = await listenLocally(gateway.server, port);
  await recordPort(dataDirectory, Number(new URL(url).port || HTTP_PORT));
  await writeLoginPage(dataDirectory, `${url}${plan.format.adminPath ?? ""}/`, adminToken);
  const started = Promise.all([
    areNodesFirst ? undefined : nodes.start(),
    ...services.map((each) => each.start()),
  ]);
  const othersStarted = Promise.all(
    others.map((each) => (requireProcesses ? each.start() : startOrReport(each))),
  );
  // Waits for the nodes and services only, but rejects as soon as a required background process
  // fails.
  const canServe = Promise.race([started, othersStarted.then(() => started)]);
  await waitForStart(canServe, [...nodes.processes.processes, ...services], signal);
  await requireNoRestore(nodes.coordination);
  for (const line of await describeOtherQuotas(nodes.stores, plan.declaration.quotaBytes))
    warn(line);
  await gateway.start();
  await recordLogs(nodes.processes.directory, nodes.stores.keys());
  // The unrecorded parts are stored only now, because only a successful start shows that the
  // cluster has them.
  if (Object.keys(unrecorded).length > 0)
    await nodes.processes.keep({
      settings: { ...nodes.processes.directory.settings, ...unrecorded },
    });
  if (requireProcesses) await waitForStart(othersStarted, others, signal);
  else await waitBriefly(othersStarted, others, signal);
  if (reloader) cleanup.add(reloader.start());

  const stop = (): Promise<void> => cleanup.run();
  const process = (id: string): SupervisedProcess => {
    const known = [...nodes.processes.processes, ...all];
    const found = known.find((each) => each.id === id);
    if (found) return found;
    const names = known.map((each) => each.id).join(", ");
    throw invalid(`unknown process ${id}; the cluster has ${names}`);
  };
  const cluster = { url, dataDirectory, adminToken, nodes, gateway, instances, process, stop };
  return {
    ...cluster,
    settings: withoutParts(settings),
    ...(queue ? await openQueue(nodes.known, cleanup) : {}),
    [Symbol.asyncDispose]: stop,
  };
}

/** Runs the nodes without the new stores, to read the omitted ones. Returns the updated directory. */
async function requireNoRename(
  directory: ClusterDirectory,
  options: ClusterNodesOptions,
  exchange: Exchange,
  signal: AbortSignal | undefined,
): Promise<ClusterDirectory> {
  const nodes = await ClusterNodes.open(directory, { ...options, laterShards: [] });
  try {
    await waitForStart(nodes.start(), nodes.processes.processes, signal);
    const error = await renameError(exchange, (store) => nodes.stores.get(store)!);
    if (error) throw error;
  } finally {
    await nodes.stop();
  }
  return nodes.processes.directory;
}

/** A start has no deadline, because replaying a large log takes long. A slow one is reported. */
async function waitForStart(
  started: Promise<unknown>,
  processes: readonly SupervisedProcess[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const settled = Promise.allSettled([started]);
  let isSettled = false;
  void settled.then(() => (isSettled = true));
  for (;;) {
    await pause(systemClock, SLOW_START_MS, signal ? [signal] : [], settled);
    signal?.throwIfAborted();
    if (isSettled) return void (await started);
    const pending = processes.filter(({ isUp }) => !isUp).map(({ id }) => id);
    const subject = pending.length > 0 ? `${pending.join(", ")} to start` : "a leader";
    stderrPrinter().print("supervisor", `still waiting for ${subject}`);
  }
}

async function startOrReport(process: SupervisedProcess): Promise<void> {
  try {
    await process.start({ keepRestarting: true });
  } catch (error) {
    // A process that exits cleanly while it starts was told to stop.
    if (process.downReason?.endsWith("exit code 0")) return;
    stderrPrinter().print("supervisor", messageOf(error));
  }
}

async function waitBriefly(
  started: Promise<unknown>,
  processes: readonly SupervisedProcess[],
  signal: AbortSignal | undefined,
): Promise<void> {
  await pause(systemClock, BACKGROUND_WAIT_MS, [signal], started);
  signal?.throwIfAborted();
  for (const { id, isUp, pid, restarts } of processes) {
    if (isUp || pid === undefined || restarts > 0) continue;
    const advice = "if its start function is the work itself, declare it as run";
    stderrPrinter().print("supervisor", `${id} is still starting; ${advice}`);
  }
}

function createInstances(
  plan: ClusterPlan,
  nodes: ClusterNodes,
  ids: Prepared["ids"],
  developmentOf: (id: string) => Development | undefined,
): Record<string, SupervisedProcess[]> {
  return Object.fromEntries(
    [...ids].map(([name, own]) => [
      name,
      own.map((id, index) => createInstance(plan, nodes, name, id, index, developmentOf(id))),
    ]),
  );
}

function createInstance(
  plan: ClusterPlan,
  nodes: ClusterNodes,
  name: string,
  id: string,
  index: number,
  development?: Development,
): SupervisedProcess {
  const { service, process } = plan.kind(name);
  const start = {
    application: plan.declaration.name,
    id,
    directory: join(nodes.processes.directory.path, id),
    isCalled: service ? !service.fetch : process.listens === true,
    priority: service?.priority?.(index + 1),
    development,
  };
  return nodes.part(name, start);
}

/** Restores the backup. Only then can the directory be started normally. */
async function restoreInto(nodes: ClusterNodes<RestoreFlag>, backup: Restore): Promise<void> {
  await backup.into(nodes.backup);
  const { isRestoring: _, ...settings } = nodes.processes.directory.settings;
  await nodes.processes.keep({ settings });
}
