import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { Ajv, type ErrorObject } from "ajv";
import { parse } from "smol-toml";
import { type KnownToken, ROLES } from "./access.ts";
import { ClusterError } from "../../cluster-error.ts";
import { isLoopback } from "../../supervisor/free-ports.ts";
import type { HealthLimits } from "../cluster-health.ts";
import { LOG_LEVELS, type LogLevel } from "../../supervisor/log.ts";

/** Where a process is. */
export interface Place {
  readonly host: string;
  /** 0 where nobody calls it. */
  readonly port: number;
}

/**
 * How processes of a kind are reached:
 *
 * - `peers`: by the others; `"HOST:PORT"`.
 * - `public`: by people and programs, who need a token; `"HOST:PORT"`.
 * - `nobody`: they only call others; `"HOST"`.
 */
export type ReachedBy = "peers" | "public" | "nobody";

/** A JSON schema, whose description completes "must be …". */
export interface Setting {
  readonly description: string;
  readonly [keyword: string]: unknown;
}

/** What the file of a program's cluster has beyond what each has. */
export interface FileFormat<Kind extends string> {
  /** The kinds of its processes: each is a table of names and places. */
  readonly kinds: Readonly<Record<Kind, ReachedBy>>;
  /** Those without which no cluster can be. */
  readonly required: readonly Kind[];
  /** Its own, at the top of the file. */
  readonly settings?: Readonly<Record<string, Setting>>;
}

/** What the file says that all machines of a cluster have. */
export interface ClusterFile<Kind extends string = string> {
  readonly cluster: string;
  /** Absolute, as is that of the certificates. */
  readonly data: string;
  /** Absent: all processes are on one machine, and what they send is not encrypted. */
  readonly certificates?: string;
  /** The folder of the keys by which the nodes' files are encrypted; absolute. Absent: they are not. */
  readonly keys?: string;
  /** On which address processes listen, if not on their own. */
  readonly listen?: string;
  readonly places: Readonly<Record<Kind, Readonly<Record<string, Place>>>>;
  readonly tokens: readonly KnownToken[];
  readonly logLevel: LogLevel;
  readonly alerts: HealthLimits & { readonly webhook?: string };
  /** Maximum requests per client in each window at the gateway. Absent: no limit. */
  readonly rateLimit?: { readonly requests: number; readonly windowMs: number };
  /** The program's own. */
  readonly settings: Readonly<Record<string, unknown>>;
}

/** As it is written. */
type Written = Readonly<Record<string, unknown>> & {
  readonly cluster: string;
  readonly data?: string;
  readonly certificates?: string;
  readonly keys?: string;
  readonly listen?: string;
  readonly tokens?: readonly KnownToken[];
  readonly rate_limit?: { readonly requests: number; readonly window_ms?: number };
  readonly log?: { readonly level?: LogLevel };
  readonly alerts?: Readonly<Record<string, number>> & { readonly webhook?: string };
};

const HOST = String.raw`(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9][A-Za-z0-9.-]*)`;
/** As a name in a certificate, too. */
const NAME = "^[a-z][a-z0-9-]{0,30}$";
const ADDRESS: Setting = matching(
  `^${HOST}:[1-9][0-9]{0,4}$`,
  'an address and a port, such as "10.0.0.1:7000"',
);
const PLACES: Readonly<Record<ReachedBy, Setting>> = {
  peers: ADDRESS,
  public: ADDRESS,
  nobody: matching(`^${HOST}$`, 'an address without a port, such as "10.0.0.1"'),
};
const COUNT: Setting = { type: "integer", minimum: 1, description: "a whole number from 1 on" };
const PERCENT: Setting = { type: "number", minimum: 0, maximum: 100, description: "0 to 100" };
const SETTINGS: Readonly<Record<string, Setting>> = {
  cluster: matching(NAME, "a name of small letters, digits and hyphens"),
  data: matching("^.", "the path of a folder"),
  certificates: matching("^.", "the path of a folder"),
  keys: matching("^.", "the path of a folder"),
  listen: matching(`^${HOST}$`, 'an address of this machine, such as "0.0.0.0"'),
  tokens: {
    type: "array",
    description: "written as [[tokens]], each with name, role and sha256",
    items: table("a table", ["name", "role", "sha256"], {
      name: matching("^[ -~]{1,64}$", "1 to 64 printable characters"),
      role: oneOf(ROLES),
      // Somebody may have put the token itself there: it is not repeated.
      sha256: {
        ...matching("^[0-9a-f]{64}$", "the hash of a token, in hexadecimal"),
        writeOnly: true,
      },
    }),
  },
  rate_limit: table("a table", ["requests"], { requests: COUNT, window_ms: COUNT }),
  log: table("a table", [], { level: oneOf(LOG_LEVELS) }),
  alerts: table("a table", [], {
    webhook: { ...matching("^https?://", "an address of http or https"), writeOnly: true },
    lag_entries: COUNT,
    disk_free_percent: PERCENT,
    error_percent: PERCENT,
    restarts: COUNT,
  }),
};

/**
 * Reads the file of a cluster, as TOML.
 *
 * @throws {ClusterError} `invalid-option`: with all that is wrong, each with its key and what would be right.
 */
export async function readClusterFile<Kind extends string>(
  path: string,
  format: FileFormat<Kind>,
): Promise<ClusterFile<Kind>> {
  let content: string;
  try {
    content = await readFile(path, "utf8");
  } catch (cause) {
    throw new ClusterError("invalid-option", (cause as Error).message, { cause });
  }
  return parseClusterFile(content, path, format);
}

/** As `readClusterFile`; paths in it are relative to its own. */
export function parseClusterFile<Kind extends string>(
  content: string,
  path: string,
  format: FileFormat<Kind>,
): ClusterFile<Kind> {
  let written: Written;
  try {
    written = parse(content) as Written;
  } catch (cause) {
    throw new ClusterError("invalid-option", `${path}: ${(cause as Error).message}`, { cause });
  }
  const faults = faultsOf(written, format);
  if (faults.length === 0) {
    const file = fileOf(written, dirname(resolve(path)), format);
    const unsafe = unsafeIn(file, format);
    if (unsafe.length === 0) return file;
    faults.push(...unsafe);
  }
  const message = `${path} is not right:\n${faults.map((fault) => `  ${fault}`).join("\n")}`;
  throw new ClusterError("invalid-option", message);
}

function faultsOf<Kind extends string>(written: object, format: FileFormat<Kind>): string[] {
  const { kinds, required, settings } = format;
  const tables = Object.entries<ReachedBy>(kinds).map(([kind, reach]) => [
    kind,
    {
      ...{
        type: "object",
        description: `a table of names, each with ${PLACES[reach].description}`,
      },
      propertyNames: { pattern: NAME },
      additionalProperties: PLACES[reach],
      ...(required.includes(kind as Kind) && { minProperties: 1 }),
    },
  ]);
  const properties = { ...SETTINGS, ...settings, ...Object.fromEntries(tables) };
  const schema = table("a table", ["cluster", ...required], properties);
  const ajv = new Ajv({ allErrors: true, verbose: true, strictTypes: false });
  const isRight = ajv.compile(schema);
  isRight(written);
  // Of a name that cannot be, two errors tell.
  const errors = (isRight.errors ?? []).filter(({ propertyName }) => propertyName === undefined);
  return errors.map(inWords);
}

function inWords({ instancePath, keyword, params, parentSchema, data }: ErrorObject): string {
  const key = instancePath
    .slice(1)
    .replaceAll("/", ".")
    .replace(/\.(\d+)/g, "[$1]");
  const within = (name: string): string => (key === "" ? name : `${key}.${name}`);
  const known = (parentSchema as { properties?: Readonly<Record<string, Setting>> }).properties;
  if (keyword === "additionalProperties") {
    const name = (params as { additionalProperty: string }).additionalProperty;
    return `${within(name)} is not known; there is ${Object.keys(known ?? {}).join(", ")}`;
  }
  if (keyword === "required") {
    const name = (params as { missingProperty: string }).missingProperty;
    return `${within(name)} is missing: it must be ${known?.[name]?.description}`;
  }
  if (keyword === "propertyNames") {
    const name = (params as { propertyName: string }).propertyName;
    return `${within(name)} must have a name of small letters, digits and hyphens`;
  }
  const { description, writeOnly } = parentSchema as Setting;
  return `${key} must be ${description}${writeOnly ? "" : `, not ${JSON.stringify(data)}`}`;
}

function fileOf<Kind extends string>(
  written: Written,
  folder: string,
  { kinds, settings = {} }: FileFormat<Kind>,
): ClusterFile<Kind> {
  const { cluster, data = "data", certificates, keys, listen, tokens = [], log } = written;
  const { alerts = {}, rate_limit: limit } = written;
  const { webhook, lag_entries, disk_free_percent, error_percent, restarts } = alerts;
  const places = Object.keys(kinds).map((kind) => {
    const all = Object.entries((written[kind] ?? {}) as Readonly<Record<string, string>>);
    return [kind, Object.fromEntries(all.map(([name, place]) => [name, placeOf(place)]))];
  });
  return {
    cluster,
    data: resolve(folder, data),
    ...(certificates !== undefined && { certificates: resolve(folder, certificates) }),
    ...(keys !== undefined && { keys: resolve(folder, keys) }),
    ...(listen !== undefined && { listen: placeOf(listen).host }),
    places: Object.fromEntries(places) as ClusterFile<Kind>["places"],
    tokens,
    logLevel: log?.level ?? "info",
    alerts: {
      ...(webhook !== undefined && { webhook }),
      ...(lag_entries !== undefined && { lagEntries: lag_entries }),
      ...(disk_free_percent !== undefined && { diskFreePercent: disk_free_percent }),
      ...(error_percent !== undefined && { errorPercent: error_percent }),
      ...(restarts !== undefined && { restarts }),
    },
    ...(limit && { rateLimit: { requests: limit.requests, windowMs: limit.window_ms ?? 1_000 } }),
    settings: Object.fromEntries(Object.keys(settings).map((name) => [name, written[name]])),
  };
}

/**
 * Reads `"HOST:PORT"` or `"HOST"`; an address of IPv6 stands in brackets.
 *
 * @internal
 */
export function placeOf(written: string): Place {
  const [, inBrackets, host = "", port = 0] =
    /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(written) ?? [];
  return { host: inBrackets ?? host, port: Number(port) };
}

/** What each value allows, and all together do not. */
function unsafeIn<Kind extends string>(
  { places, listen, certificates, tokens }: ClusterFile<Kind>,
  { kinds }: FileFormat<Kind>,
): string[] {
  const faults: string[] = [];
  const names = new Map<string, string>();
  const addresses = new Map<string, string>();
  for (const [kind, reach] of Object.entries<ReachedBy>(kinds)) {
    for (const [name, { host, port }] of Object.entries(places[kind as Kind])) {
      const key = `${kind}.${name}`;
      if (names.has(name)) faults.push(`${key} has the name of ${names.get(name)}`);
      names.set(name, key);
      if (port > 65_535) faults.push(`${key} must have a port up to 65535, not ${port}`);
      const address = `${host}:${port}`;
      if (port > 0 && addresses.has(address)) {
        faults.push(`${key} has the address of ${addresses.get(address)}`);
      }
      addresses.set(address, key);
      const isOpen = reach !== "nobody" && !isLoopback(listen ?? host);
      if (isOpen && certificates === undefined) {
        faults.push(`${key} can be reached from other machines: certificates is missing`);
      }
      if (isOpen && reach === "public" && tokens.length === 0) {
        faults.push(`${key} can be reached from other machines: [[tokens]] is missing`);
      }
    }
  }
  return faults;
}

function matching(pattern: string, description: string): Setting {
  return { type: "string", pattern, description };
}

function oneOf(values: readonly string[]): Setting {
  return { enum: values, description: `one of ${values.join(", ")}` };
}

function table(
  description: string,
  required: readonly string[],
  properties: Readonly<Record<string, Setting>>,
): Setting {
  return { type: "object", description, required, additionalProperties: false, properties };
}
