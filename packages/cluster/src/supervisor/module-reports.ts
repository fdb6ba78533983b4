/**
 * Makes a child write the path or URL of each module to a pipe before it loads it. Unlike the IPC
 * channel, a pipe is open to all threads. The code is in strings, so that it survives bundling.
 */
export const MODULES_FD = 4;

/** Earlier synchronous hooks break other loaders, and later versions deprecate the asynchronous. */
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
 * Asynchronous hooks see neither `require` nor the imports of a required ES module, which the
 * inspector lists. A thread with its own `execArgv` still reads NODE_OPTIONS.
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

/** The first hooks see the modules that `flags` preload, and the last what their loaders handle. */
export function withModuleReports(flags: readonly string[]): string[] {
  return [preload(REGISTER + SET_UP), ...flags, preload(REGISTER)];
}

/** The child's own children inherit the flag, but not the pipe. */
function preload(code: string): string {
  return `--import=${dataUrl(`import Module from "node:module";
const url = "${dataUrl(HOOKS)}", hooks = await import(url);
if (process.ppid === ${process.pid}) { ${code} }`)}`;
}

function dataUrl(code: string): string {
  return `data:text/javascript;base64,${btoa(code + "\n//# sourceURL=quorate-watch")}`;
}
