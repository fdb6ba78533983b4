/**
 * Makes a child write the path or URL of each module to a pipe before it loads it. Unlike the IPC
 * channel, a pipe is open to all threads. The code is in strings, so that it survives bundling.
 */
export const MODULES_FD = 4;

/**
 * Selects synchronous module hooks from Node.js 24.16. In earlier versions they break other
 * loaders, and later versions deprecate the asynchronous hooks.
 */
const [MAJOR = 0, MINOR = 0] = process.versions.node.split(".").map(Number);
const IS_SYNC = MAJOR > 24 || (MAJOR === 24 && MINOR >= 16);

const HOOKS = String.raw`
import { writeSync } from "node:fs";
export function report(name) {
  if (!/^(file:|\w:|[\\/])/.test(name) || /[\\/]node_modules[\\/]/.test(name)) return;
  try { writeSync(${MODULES_FD}, name + "\n"); } catch {}
}
export const load = (url, context, next) => (report(url), next(url, context));
export ${IS_SYNC ? "" : "async"} function resolve(specifier, context, next) {
  try { return ${IS_SYNC ? "" : "await"} next(specifier, context); }
  catch (error) { report(error?.url); throw error; }
}`;

const REGISTER = IS_SYNC ? "Module.registerHooks(hooks);" : "Module.register(url);";

/**
 * Reports the modules that the hooks miss. Asynchronous hooks do not see `require`, so it is
 * wrapped. Nor do they see the imports of a required ES module, which the inspector lists instead.
 * The flag is also added to NODE_OPTIONS, which reaches a thread that has its own `execArgv`.
 */
const SET_UP = `
const { require } = Module.prototype, listed = new WeakSet();
const { isModuleNamespaceObject } = process.getBuiltinModule("node:util").types;
Module.prototype.require = function (id) {
  try { hooks.report(Module.createRequire(this.filename).resolve(id)); } catch {}
  const exports = require.apply(this, arguments);
  if (${!IS_SYNC} && isModuleNamespaceObject(exports) && !listed.has(exports)) {
    listed.add(exports);
    const session = new (process.getBuiltinModule("node:inspector").Session)();
    session.on("Debugger.scriptParsed", ({ params }) => hooks.report(params.url)).connect();
    session.post("Debugger.enable");
    session.disconnect();
  }
  return exports;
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
const url = "${dataUrl(HOOKS)}", hooks = await import(url);
if (process.ppid === ${process.pid}) { ${code} }`)}`;
}

function dataUrl(code: string): string {
  return `data:text/javascript;base64,${btoa(code + "\n//# sourceURL=quorate-watch")}`;
}
