import { readFile } from "node:fs/promises";
import { isIP, isIPv4, isIPv6 } from "node:net";
import { dirname, resolve } from "node:path";
import { messageOf } from "@quorate/runtime/options/internal";
import { parse } from "smol-toml";
import { isLoopback } from "@quorate/transport/tcp/internal";
import { ClusterError } from "../../cluster-error.ts";
import type { LogLevel } from "../../supervisor/log.ts";
import type { HealthLimits } from "../cluster-health.ts";
import type { KnownToken, Role } from "./access.ts";
import {
  type FileFormat,
  type Problem,
  type ReachedBy,
  schemaProblems,
  topLevelSettings,
} from "./cluster-file-schema.ts";

export type { FileFormat, ReachedBy, Setting } from "./cluster-file-schema.ts";

/** The address of a process. */
export interface Place {
  readonly host: string;
  /** 0 if the process accepts no connections. */
  readonly port: number;
}

/** The validated contents of `cluster.toml`, which is the same on all machines of a cluster. */
export interface ClusterFile<Kind extends string = string> {
  /** The name of the cluster. */
  readonly cluster: string;
  /** The absolute path of the data directory. */
  readonly data: string;
  /** The absolute path of the certificates. Without it, traffic is unencrypted and loopback only. */
  readonly certificates?: string;
  /** The absolute path of the key directory. Without it, the nodes' files are not encrypted. */
  readonly keys?: string;
  /** The address that processes listen on, if it differs from their own address in `places`. */
  readonly listen?: string;
  /** The address of each process, by kind and name. */
  readonly places: Readonly<Record<Kind, Readonly<Record<string, Place>>>>;
  readonly tokens: readonly KnownToken[];
  /** The roles that routes of services need, by route name. */
  readonly routeRoles?: Readonly<Record<string, Role>>;
  readonly logLevel: LogLevel;
  readonly alerts: HealthLimits & { readonly webhook?: string };
  /** Maximum requests per client in each window at the gateway. Without it, there is no limit. */
  readonly rateLimit?: { readonly requests: number; readonly windowMs: number };
  /** The application's own settings, as declared in `FileFormat.settings`. */
  readonly settings: Readonly<Record<string, unknown>>;
}

/** The TOML document, once it has passed the schema. */
type Document = Readonly<Record<string, unknown>> & {
  readonly cluster: string;
  readonly data?: string;
  readonly certificates?: string;
  readonly keys?: string;
  readonly listen?: string;
  readonly tokens?: readonly KnownToken[];
  readonly route_roles?: Readonly<Record<string, Role>>;
  readonly rate_limit?: { readonly requests: number; readonly window_ms?: number };
  readonly log?: { readonly level?: LogLevel };
  readonly alerts?: Readonly<Record<string, number>> & { readonly webhook?: string };
};

const DEFAULT_RATE_WINDOW_MS = 1_000;
const MAX_PORT = 65_535;

/**
 * Reads and validates a cluster's TOML file.
 *
 * @throws {ClusterError} `invalid-option`, listing each problem with its key and the expected value.
 */
export async function readClusterFile<Kind extends string>(
  path: string,
  format: FileFormat<Kind>,
): Promise<ClusterFile<Kind>> {
  let content: string;
  try {
    content = await readFile(path, "utf8");
  } catch (cause) {
    throw new ClusterError("invalid-option", messageOf(cause), { cause });
  }
  return parseClusterFile(content, path, format);
}

/**
 * Same as `readClusterFile`, for a string. Relative paths are resolved against the file's `path`.
 */
export function parseClusterFile<Kind extends string>(
  content: string,
  path: string,
  format: FileFormat<Kind>,
): ClusterFile<Kind> {
  let document: Document;
  try {
    document = parse(content) as Document;
  } catch (cause) {
    throw new ClusterError("invalid-option", `${path}: ${messageOf(cause)}`, { cause });
  }
  const misplaced = misplacedSettings(document, format);
  const invalid = schemaProblems(document, format).filter(
    ({ key }) => !misplaced.some((problem) => problem.key === key),
  );
  requireNone([...misplaced, ...invalid], path);
  const file = toClusterFile(document, dirname(resolve(path)), format);
  requireNone([...addressProblems(file), ...securityProblems(file, format)], path);
  return file;
}

/** Parses `"HOST:PORT"` or `"HOST"`. An IPv6 address is written in brackets. */
export function placeOf(address: string): Place {
  const [, inBrackets, host = "", port = 0] =
    /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(address) ?? [];
  return { host: inBrackets ?? host, port: Number(port) };
}

function requireNone(problems: readonly Problem[], path: string): void {
  if (problems.length === 0) return;
  const lines = problems.map(({ key, text }) => `\n  ${key} ${text}`);
  throw new ClusterError("invalid-option", `${path} is invalid:${lines.join("")}`);
}

/**
 * Finds top-level settings written below a table header, where TOML makes them keys of that table.
 * In a table of processes, `keys = "keys"` would pass as a process and leave encryption off.
 */
function misplacedSettings(document: Document, format: FileFormat<string>): Problem[] {
  const settings = topLevelSettings(format);
  const tables = [...Object.keys(format.kinds), "log", "alerts", "rate_limit", "route_roles"].map(
    (name): [string, unknown] => [name, document[name]],
  );
  if (Array.isArray(document.tokens)) {
    for (const [index, token] of document.tokens.entries())
      tables.push([`tokens[${index}]`, token]);
  }
  const isProcess = (table: string, name: string, value: unknown): boolean => {
    if (!Object.hasOwn(format.kinds, table) || typeof value !== "string") return false;
    const { host, port } = placeOf(value);
    // `listen` is the only setting whose value looks like an address.
    return port > 0 || (name !== "listen" && (isIP(host) !== 0 || host === "localhost"));
  };
  // Keys of the built-in tables. An application may have a top-level setting of the same name.
  const ownKeys = ["name", "role", "level", "webhook", "restarts", "requests"];
  return tables.flatMap(([table, entries]) =>
    Object.entries(Object(entries))
      .filter(([name, value]) => settings.includes(name) && !isProcess(table, name, value))
      .filter(([name]) => Object.hasOwn(format.kinds, table) || !ownKeys.includes(name))
      .map(([name]) => ({
        key: `${table}.${name}`,
        text: `is inside a table, but ${name} is a top-level setting: move it above the first [table]`,
      })),
  );
}

function toClusterFile<Kind extends string>(
  document: Document,
  directory: string,
  { kinds, settings = {} }: FileFormat<Kind>,
): ClusterFile<Kind> {
  const { cluster, data = "data", certificates, keys, listen, tokens = [], log } = document;
  const { alerts = {}, rate_limit: limit, route_roles: routeRoles } = document;
  const places = Object.keys(kinds).map((kind) => {
    const entries = Object.entries((document[kind] ?? {}) as Readonly<Record<string, string>>);
    return [kind, Object.fromEntries(entries.map(([name, address]) => [name, placeOf(address)]))];
  });
  return {
    cluster,
    data: resolve(directory, data),
    ...(certificates !== undefined && { certificates: resolve(directory, certificates) }),
    ...(keys !== undefined && { keys: resolve(directory, keys) }),
    ...(listen !== undefined && { listen: placeOf(listen).host }),
    places: Object.fromEntries(places) as ClusterFile<Kind>["places"],
    tokens,
    ...(routeRoles && { routeRoles }),
    logLevel: log?.level ?? "info",
    alerts: Object.fromEntries(
      Object.entries(alerts).map(([key, value]) => [camelCase(key), value]),
    ),
    ...(limit && {
      rateLimit: { requests: limit.requests, windowMs: limit.window_ms ?? DEFAULT_RATE_WINDOW_MS },
    }),
    settings: Object.fromEntries(Object.keys(settings).map((name) => [name, document[name]])),
  };
}

function camelCase(name: string): string {
  return name.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
}

/** Finds invalid hosts and ports, and names or addresses that are used twice. */
function addressProblems({ places, listen, alerts }: ClusterFile): Problem[] {
  const problems: Problem[] = [];
  const add = (key: string, text: string): void => void problems.push({ key, text });
  const checkHost = (key: string, host: string): void => {
    if (!isValidHost(host)) add(key, `must have a valid IP address or host name, not "${host}"`);
  };
  if (listen !== undefined) checkHost("listen", listen);
  if (alerts.webhook !== undefined && !URL.canParse(alerts.webhook)) {
    add("alerts.webhook", "must be a valid URL");
  }
  const names = new Map<string, string>();
  const addresses = new Map<string, string>();
  for (const [kind, processes] of Object.entries(places)) {
    for (const [name, { host, port }] of Object.entries(processes)) {
      const key = `${kind}.${name}`;
      const address = `${host}:${port}`;
      checkHost(key, host);
      if (port > MAX_PORT) add(key, `must have a port up to ${MAX_PORT}, not ${port}`);
      if (names.has(name)) add(key, `has the same name as ${names.get(name)}`);
      if (port > 0 && addresses.has(address)) {
        add(key, `has the same address as ${addresses.get(address)}`);
      }
      names.set(name, key);
      addresses.set(address, key);
    }
  }
  return problems;
}

function isValidHost(host: string): boolean {
  if (host.includes(":")) return isIPv6(host);
  if (/^[\d.]+$/.test(host)) return isIPv4(host);
  return !host.includes("..");
}

/** Finds processes that other machines could reach without TLS or without authentication. */
function securityProblems<Kind extends string>(
  { places, listen, certificates, tokens }: ClusterFile<Kind>,
  { kinds }: FileFormat<Kind>,
): Problem[] {
  return Object.entries<ReachedBy>(kinds).flatMap(([kind, reachedBy]) => {
    const missing = [
      ...(reachedBy !== "nobody" && certificates === undefined ? ["certificates"] : []),
      ...(reachedBy === "public" && tokens.length === 0 ? ["[[tokens]]"] : []),
    ];
    return Object.entries(places[kind as Kind])
      .filter(([, { host }]) => !isLoopback(listen ?? host))
      .flatMap(([name]) =>
        missing.map((setting) => ({
          key: `${kind}.${name}`,
          text: `can be reached from other machines: ${setting} is missing`,
        })),
      );
  });
}
