/**
 * Lets one thread run several steps of a chain. Each step must start with fresh module-level state,
 * as in a new thread, so the job's own modules are evaluated again under new URLs. Quorate's modules
 * and their optimized code remain.
 */
import nodeModule from "node:module";
import { fileURLToPath } from "node:url";
import { getHeapSpaceStatistics } from "node:v8";

/** Imports in which a step leaves no state for the next. */
const STATELESS = [
  /^@?quorate\/(mapreduce|records)(\/|$)/,
  /^(node:)?(assert|buffer|crypto|events|fs|os|path|process|readline|stream|timers|url|util|worker_threads|zlib)(\/|$)/,
];

interface Resolved {
  readonly url: string;
}

interface Importer {
  readonly parentURL?: string | undefined;
}

type Resolve = (specifier: string, context: Importer) => Resolved;
type RegisterHooks = (hooks: {
  resolve(specifier: string, context: Importer, next: Resolve): Resolved;
}) => unknown;

/** Tracks the modules that a job imports in this thread. Create it before loading the job. */
export class JobModules {
  readonly #ownUrls = new Set<string>();
  readonly #globals = describeGlobals();
  readonly #maxLeftoverBytes: number;
  #entry: string;
  #reloads = 0;
  #hasOtherImports = false;

  constructor(entry: string, maxLeftoverBytes: number) {
    this.#maxLeftoverBytes = maxLeftoverBytes;
    this.#entry = entry;
    // Node.js has this function from version 22.15. Without it, no module can be reloaded.
    const registerHooks = Reflect.get(nodeModule, "registerHooks") as RegisterHooks | undefined;
    registerHooks?.({
      resolve: (specifier, context, next) =>
        this.#track(specifier, context, next(specifier, context)),
    });
  }

  /** Whether a step that runs after `nextUrl` would find nothing that an earlier step has left. */
  canReload(): boolean {
    if (this.#hasOtherImports || this.#ownUrls.size === 0) return false;
    // CommonJS, JSON and the modules that jiti transpiles are cached by path, whatever their URL.
    const { cache } = nodeModule.createRequire(this.#entry);
    return (
      ![...this.#ownUrls].some((url) => fileURLToPath(url) in cache) &&
      process.getActiveResourcesInfo().every((kind) => kind === "MessagePort") &&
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

  #track(specifier: string, { parentURL = "" }: Importer, resolved: Resolved): Resolved {
    const isOfJob = specifier === this.#entry || this.#ownUrls.has(parentURL);
    if (!isOfJob || STATELESS.some((pattern) => pattern.test(specifier))) return resolved;
    if (!/^(\.|file:)/.test(specifier) || !resolved.url.startsWith("file:")) {
      this.#hasOtherImports = true;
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
  return JSON.stringify([names.filter((name) => !/^Symbol\(@?quorate/.test(name)), process.env]);
}

/** A limit for the memory that the job's modules hold. Node.js never frees a module. */
function leftoverBytes(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name: name }) => name !== "new_space")
    .reduce((total, space) => total + space.space_used_size, process.memoryUsage().arrayBuffers);
}
