import { systemRandom } from "@quorate/runtime";
import { moduleUrl } from "@quorate/runtime/package-files/internal";
import { createRequire } from "node:module";

/** A nondeterministic function to intercept, and the replacement to suggest. */
export interface GuardedFunction {
  readonly holder: Record<string, unknown>;
  readonly name: string;
  readonly label: string;
  readonly advice: string;
}

export const CLOCK = "use the Clock from the node's environment";
const RANDOM = "use the Random from the node's environment";
const FILES = "use the FileSystem from the node's environment";
const NETWORK = "use the Transport from the node's environment";
const THREAD_POOL = "it finishes in real time, so use a synchronous equivalent";

/** The functions that throw `real-world` in simulated code. */
export function rejectedFunctions(): GuardedFunction[] {
  const timers = "setTimeout setInterval setImmediate";
  const random = "randomBytes randomFill randomFillSync randomInt randomUUID randomUUIDv7";
  const now = "instant plainDateISO plainDateTimeISO plainTimeISO zonedDateTimeISO";
  return [
    ...named(globalThis, "", timers, CLOCK),
    ...named(globalThis, "", "fetch WebSocket", NETWORK),
    ...named(Date, "Date.", "now", CLOCK),
    // Node.js can be built without Temporal.
    ...named(globalThis.Temporal?.Now ?? {}, "Temporal.Now.", now, CLOCK),
    ...named(performance, "performance.", "now", CLOCK),
    ...named(process.hrtime, "process.hrtime.", "bigint", CLOCK),
    ...named(process, "process.", "hrtime", CLOCK),
    ...named(AbortSignal, "AbortSignal.", "timeout", CLOCK),
    ...named(Math, "Math.", "random", RANDOM),
    ...named(globalThis.crypto, "crypto.", "getRandomValues randomUUID", RANDOM),
    ...named(builtIn("node:timers"), "timers.", timers, CLOCK),
    ...named(builtIn("node:timers/promises"), "timers.promises.", timers, CLOCK),
    ...named(builtIn("node:crypto"), "crypto.", random, RANDOM),
    ...named(prototypeOf(builtIn("node:net")["Socket"]), "net.Socket.", "connect", NETWORK),
    ...named(prototypeOf(builtIn("node:net")["Server"]), "net.Server.", "listen", NETWORK),
    ...named(prototypeOf(builtIn("node:dgram")["Socket"]), "dgram.Socket.", "bind send", NETWORK),
    ...fileFunctions(
      "open readFile writeFile appendFile mkdir readdir rename rm stat unlink fsync",
    ),
  ];
}

/** The functions that only emit a warning, because a correct program can call them. */
export function warnedFunctions(): GuardedFunction[] {
  const compression =
    "gzip gunzip deflate inflate deflateRaw inflateRaw unzip brotliCompress brotliDecompress " +
    "zstdCompress zstdDecompress";
  const subtle =
    "digest encrypt decrypt sign verify deriveBits deriveKey generateKey " +
    "encapsulateBits encapsulateKey decapsulateBits decapsulateKey";
  const keys = "argon2 pbkdf2 scrypt hkdf generateKey generateKeyPair";
  return [
    ...named(systemRandom, "systemRandom.", "next fork", RANDOM),
    ...named(process, "process.", "uptime", CLOCK),
    ...named(Atomics, "Atomics.", "waitAsync", CLOCK),
    ...named(builtIn("node:crypto"), "crypto.", "encapsulate", RANDOM),
    ...named(builtIn("node:zlib"), "zlib.", compression, THREAD_POOL),
    ...named(builtIn("node:crypto"), "crypto.", keys, THREAD_POOL),
    ...named(globalThis.crypto.subtle, "crypto.subtle.", subtle, THREAD_POOL),
    ...fileFunctions("copyFile cp link symlink truncate rmdir mkdtemp opendir access chmod"),
    ...fileFunctions("glob mkdtempDisposable"),
  ];
}

/** The callback, synchronous and promise forms of functions of `node:fs`. */
function fileFunctions(names: string): GuardedFunction[] {
  return [
    ...named(builtIn("node:fs"), "fs.", names, FILES),
    ...named(builtIn("node:fs"), "fs.", names.replaceAll(/\w+/g, "$&Sync"), FILES),
    ...named(builtIn("node:fs/promises"), "fs.promises.", names, FILES),
  ];
}

/** The functions of `holder` with the given space-separated names. */
function named(holder: unknown, prefix: string, names: string, advice: string): GuardedFunction[] {
  return names.split(" ").map((name) => ({
    holder: holder as Record<string, unknown>,
    name,
    label: `${prefix}${name}()`,
    advice,
  }));
}

function builtIn(name: string): Record<string, unknown> {
  return createRequire(moduleUrl(import.meta.url))(name) as Record<string, unknown>;
}

function prototypeOf(constructor: unknown): unknown {
  return (constructor as { readonly prototype: unknown }).prototype;
}
