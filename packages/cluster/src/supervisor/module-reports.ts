/**
 * Makes a child write the path or URL of each module to a pipe before it loads it. Unlike the IPC
 * channel, a pipe is open to all threads. The code is in strings, so that it survives bundling.
 */
export const MODULES_FD = 4;

const HOOKS = String.raw`
import { writeSync } from "node:fs";
export function report(name) {
  if (!/^(file:|\w:|[\\/])/.test(name) || /[\\/]node_modules[\\/]/.test(name)) return;
  try { writeSync(${MODULES_FD}, name + "\n"); } catch {}
}
export const load = (url, context, next) => (report(url), next(url, context));
export function resolve(specifier, context, next) {
  try { return next(specifier, context); }
  catch (error) { report(error?.url); throw error; }
}`;

const REGISTER = "Module.registerHooks(hooks);";

/**
 * Reports the modules that the hooks miss: those already required, and those that a loader reads
 * itself through `require.extensions`.
 * The flag is also added to NODE_OPTIONS, which reaches a thread that has its own `execArgv`.
 */
const SET_UP = `
const { require } = Module.prototype;
Module.prototype.require = function (id) {
  try { hooks.report(Module.createRequire(this.filename).resolve(id)); } catch {}
  return require.apply(this, arguments);
};
Object.keys(Module.createRequire(process.execPath).cache).forEach(hooks.report);
const options = process.env.NODE_OPTIONS ?? "";
if (!options.includes(import.meta.url)) process.env.NODE_OPTIONS = options + " --import=" + import.meta.url;`;

/**
 * Registers the hooks twice. Before `flags`, they see the modules that those flags preload. After
 * `flags`, they run ahead of any preloaded loader, which may not pass a module on to earlier hooks.
 */
export function withModuleReports(flags: readonly string[]): string[] {
  return [preload(REGISTER + SET_UP), ...flags, preload(REGISTER)];
}

/**
 * Returns a flag that runs `code` only in a direct child of this process. The child's own children
 * inherit the flag, but not the pipe.
 */
function preload(code: string): string {
  return `--import=${dataUrl(`import Module from "node:module";
const hooks = await import("${dataUrl(HOOKS)}");
if (process.ppid === ${process.pid}) { ${code} }`)}`;
}

function dataUrl(code: string): string {
  return `data:text/javascript;base64,${btoa(code + "\n//# sourceURL=quorate-watch")}`;
}
