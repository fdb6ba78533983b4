/**
 * Lets one thread run several steps of a chain. Each step must start with fresh module-level state,
 * as in a new thread, so the job's own modules are evaluated again under new URLs. Quorate's modules
 * and their optimized code remain.
 */
import nodeModule, { type ResolveFnOutput, type ResolveHookContext } from "node:module";
import { fileURLToPath } from "node:url";
import { getHeapSpaceStatistics } from "node:v8";
import { hasNodeFlag } from "@quorate/runtime/threads/internal";

/** Imports in which a step leaves no state for the next. */
const STATELESS = [
  /^@?quorate\/(mapreduce|records)(\/|$)/,
  /^(node:)?(assert|buffer|crypto|events|fs|os|path|process|readline|stream|timers\/promises|url|util|worker_threads|zlib)(\/|$)/,
];

/** A task can run inside the callback of the file request that loaded its module. */
const IDLE_RESOURCES: ReadonlySet<string> = new Set(["MessagePort", "CloseReq", "FSReqPromise"]);

/** A preload runs once per thread, and may configure a module that the job imports. */
const PRELOAD_FLAGS = ["-r", "--require", "--import", "--loader", "--experimental-loader"];

/** Tracks the modules that a job imports in this thread. Create it before loading the job. */
export class JobModules {
  /** The URLs of the entry module and of the files that it imports by path, transitively. */
  readonly #ownUrls = new Set<string>();
  readonly #globals = describeGlobals();
  readonly #maxLeftoverBytes: number;
  #entry: string;
  #reloads = 0;
  /**
   * Set once the thread may hold state that a reload would not reset: an interval timer, or an
   * import of the job that is neither its own file nor in `STATELESS`.
   */
  #hasOtherState = false;

  constructor(entry: string, maxLeftoverBytes: number) {
    this.#maxLeftoverBytes = maxLeftoverBytes;
    this.#entry = entry;
    if (hasNodeFlag(...PRELOAD_FLAGS)) return;
    // Node.js does not list a timer after `unref`, and it would run during all later steps.
    globalThis.setInterval = new Proxy(setInterval, {
      apply: (target, self, args): unknown => {
        this.#hasOtherState = true;
        return Reflect.apply(target, self, args);
      },
    });
    // Bun has no hooks, so no module can be reloaded there.
    nodeModule.registerHooks?.({
      resolve: (specifier, context, next) =>
        this.#track(specifier, context, next(specifier, context)),
    });
  }

  /** Whether a step that runs after `nextUrl` would find nothing that an earlier step has left. */
  canReload(): boolean {
    if (this.#hasOtherState || this.#ownUrls.size === 0) return false;
    // CommonJS, JSON and the modules that jiti transpiles are cached by path, whatever their URL.
    const { cache } = nodeModule.createRequire(this.#entry);
    return (
      ![...this.#ownUrls].some((url) => fileURLToPath(url) in cache) &&
      process.getActiveResourcesInfo().every((kind) => IDLE_RESOURCES.has(kind)) &&
      describeGlobals() === this.#globals &&
      leftoverBytes() <= this.#maxLeftoverBytes
    );
  }

  /** Returns a URL whose import evaluates the job's module and its own imports again. */
  nextUrl(): string {
    this.#reloads++;
    this.#ownUrls.clear();
    return (this.#entry = this.#currentUrl(this.#entry));
  }

  #track(
    specifier: string,
    { parentURL = "" }: ResolveHookContext,
    resolved: ResolveFnOutput,
  ): ResolveFnOutput {
    const isOfJob = specifier === this.#entry || this.#ownUrls.has(parentURL);
    if (!isOfJob || STATELESS.some((pattern) => pattern.test(specifier))) return resolved;
    if (!/^(\.|file:)/.test(specifier) || !resolved.url.startsWith("file:")) {
      this.#hasOtherState = true;
      return resolved;
    }
    const url = this.#currentUrl(resolved.url);
    this.#ownUrls.add(url);
    return { ...resolved, url };
  }

  #currentUrl(original: string): string {
    if (this.#reloads === 0) return original;
    const url = new URL(original);
    url.searchParams.set("quorate-reload", String(this.#reloads));
    return url.href;
  }
}

function describeGlobals(): string {
  const names = Reflect.ownKeys(globalThis).map(String);
  const listeners = process.eventNames().map((name) => [name, process.listenerCount(name)]);
  return JSON.stringify([
    names.filter((name) => !/^Symbol\(@?quorate/.test(name)),
    listeners,
    process.env,
  ]);
}

/**
 * Estimates what the job's modules retain, as the thread's heap outside the young generation plus
 * its buffers. It grows with each reload, because Node.js never frees a module.
 */
function leftoverBytes(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name: name }) => name !== "new_space")
    .reduce((total, space) => total + space.space_used_size, process.memoryUsage().arrayBuffers);
}
