/** `up --watch`: restarts the services and background processes when a module of theirs is saved. */
import { realpathSync } from "node:fs";
import { Session } from "node:inspector";
import { relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { systemClock, type Timer } from "@quorate/runtime";
import { envFilesOf } from "../supervisor/env-files.ts";
import { stderrPrinter } from "../supervisor/process-output.ts";
import { HEALTHY_AFTER_MS } from "../supervisor/restarts.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { STOP_TIMEOUT_MS } from "../supervisor/supervised-program.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { changedOptions, type Outline, outlineOf } from "./outline.ts";
import { SavedFiles } from "./saved-files.ts";

const POLL_INTERVAL_MS = 150;
/** An open stream or a breakpoint must not delay a reload, unless the service has `stopTimeoutMs`. */
const SERVICE_STOP_MS = 1_000;
/** Limit of the lines that are deduplicated. Further ones are printed each time they occur. */
const MAX_REMEMBERED_LINES = 1_000;

/** `others` are the background processes. */
type Processes = Readonly<Record<"nodes" | "services" | "others", readonly SupervisedProcess[]>>;

/** Create it before the processes start, because they report each module as they load it. */
export class Reloader {
  readonly #plan: ClusterPlan;
  readonly #outline: Outline;
  readonly #dataDirectory: string;
  readonly #processes: Processes;
  readonly #files = new SavedFiles();
  /**
   * Env files, and files that a service or background process has loaded. A reload applies them.
   */
  readonly #reloadable = new Set(envFilesOf(process.execArgv));
  /** The lines printed since the last save, each with the process that wrote it first. */
  readonly #shown = new Map<string, number | undefined>();
  /** The instances that have not been up since the last save, or since they failed. */
  readonly #pending = new Set<SupervisedProcess>();
  /** Set while the background processes leave the CPU to the services that are reloading. */
  #othersTimer: Timer | undefined;
  #isRunning = false;

  constructor(plan: ClusterPlan, dataDirectory: string, processes: Processes) {
    this.#plan = plan;
    this.#outline = outlineOf(plan);
    this.#dataDirectory = realpathSync(dataDirectory);
    this.#processes = processes;
    for (const file of this.#reloadable) this.#files.add(file);
    for (const node of processes.nodes) {
      node.observe({ onModule: (name) => this.#watch([name]) });
    }
    for (const each of [...processes.services, ...processes.others]) this.#observe(each);
  }

  /** Starts to react to saves, including those since the processes started. Returns its stop. */
  start(): () => void {
    if (this.#plan.declaration.gateway) this.#watch(ownModules());
    this.#isRunning = true;
    const timer = setInterval(() => this.#onSaved(this.#files.poll()), POLL_INTERVAL_MS);
    return () => {
      this.#isRunning = false;
      clearInterval(timer);
      this.#othersTimer?.cancel();
    };
  }

  #observe(instance: SupervisedProcess): void {
    // A background process is up before its `run` has imported anything.
    const loadingMs = this.#processes.others.includes(instance) ? HEALTHY_AFTER_MS : 0;
    let loadedAtMs = 0;
    instance.observe({
      onModule: (name) => {
        for (const path of this.#watch([name])) this.#reloadable.add(path);
      },
      onMessage: (message: { readonly outline?: Outline }) => {
        const changed = changedOptions(this.#outline, message.outline ?? this.#outline);
        if (changed.length > 0) this.#printOnce(needsRestart(changed.join(", ")));
      },
      // All instances fail to load with the same error, and do so again at each attempt.
      showsError: (line) =>
        (instance.isUp && systemClock.now() >= loadedAtMs) || this.#isNew(line, instance.pid),
    });
    instance.onEvent((event) => {
      if (event.kind === "up") loadedAtMs = systemClock.now() + loadingMs;
      if (!this.#isRunning || instance.isReloading || event.kind === "reported") return;
      const { services } = this.#processes;
      // The background processes wait until all services are up again, or one has failed.
      const isOthersTurn =
        event.kind === "up"
          ? services.every(({ isUp, isReloading }) => isUp && !isReloading)
          : services.includes(instance);
      if (this.#othersTimer && isOthersTurn) this.#reloadOthers();
      if (event.kind !== "up") {
        this.#pending.add(instance);
        if (this.#isNew(`down: ${event.reason}`)) print(`${instance.id} is down: ${event.reason}`);
      } else if (this.#pending.delete(instance) && this.#pending.size === 0) {
        this.#printOnce("reloaded");
      }
    });
  }

  /** Watches the application's own files among `modules`, and returns their paths. */
  #watch(modules: readonly string[]): string[] {
    const paths = modules
      .filter((name) => !/[\\/]node_modules[\\/]/.test(name))
      .map((name) => (name.startsWith("file:") ? fileURLToPath(name) : name))
      .filter((path) => !path.startsWith(this.#dataDirectory + sep));
    for (const path of paths) this.#files.add(path);
    return paths;
  }

  #onSaved(paths: readonly string[]): void {
    const fixed = paths.filter((path) => !this.#reloadable.has(path));
    if (fixed.length > 0) print(needsRestart(listPaths(fixed)));
    const saved = paths.filter((path) => this.#reloadable.has(path));
    if (saved.length === 0) return;
    const { node, gateway } = this.#plan.declaration;
    // These hooks may call any module that the instances have loaded too.
    const reminder = node || gateway ? " (the nodes and the gateway keep their code)" : "";
    print(`${listPaths(saved)} changed: reloading${reminder}`);
    this.#shown.clear();
    const { services } = this.#processes;
    this.#reload(services, SERVICE_STOP_MS);
    // The wait is limited, because a service's start may need a new background process.
    const waitMs = services.length > 0 ? this.#plan.requestTimeoutMs : 0;
    this.#othersTimer ??= systemClock.setTimer(waitMs, () => this.#reloadOthers());
  }

  #reloadOthers(): void {
    this.#othersTimer?.cancel();
    this.#othersTimer = undefined;
    this.#reload(this.#processes.others, STOP_TIMEOUT_MS);
  }

  #reload(instances: readonly SupervisedProcess[], stopTimeoutMs: number): void {
    for (const each of instances) {
      this.#pending.add(each);
      each.reload(stopTimeoutMs);
    }
  }

  /**
   * Records a line, and returns whether to print it: if it is new since the last save, or is
   * repeated by the process that wrote it first, as in a stack trace.
   */
  #isNew(line: string, pid?: number): boolean {
    if (this.#shown.has(line)) return pid !== undefined && this.#shown.get(line) === pid;
    if (this.#shown.size < MAX_REMEMBERED_LINES) this.#shown.set(line, pid);
    return true;
  }

  #printOnce(line: string): void {
    if (this.#isNew(line)) print(line);
  }
}

/** Returns the URLs of the modules that this process, the gateway, has loaded. */
function ownModules(): string[] {
  const urls: string[] = [];
  const session = new Session();
  session.connect();
  session.on("Debugger.scriptParsed", ({ params }) => urls.push(params.url));
  session.post("Debugger.enable");
  session.disconnect();
  return urls.filter((url) => url.startsWith("file:"));
}

function needsRestart(subject: string): string {
  return `${subject} changed, which affects the nodes or the gateway: restart up to apply it`;
}

function listPaths(paths: readonly string[]): string {
  return paths.map((path) => relative(".", path)).join(", ");
}

function print(line: string): void {
  stderrPrinter().print("supervisor", line);
}
