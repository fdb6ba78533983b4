import { Ajv, type ErrorObject } from "ajv";
import { LOG_LEVELS } from "../../supervisor/log.ts";
import { ROLES } from "./access.ts";

/**
 * Who connects to the processes of one kind:
 *
 * - `peers`: other processes of the cluster. The address is `"HOST:PORT"`.
 * - `public`: external clients, which need a token. The address is `"HOST:PORT"`.
 * - `nobody`: the processes only make outgoing connections. The address is `"HOST"`.
 */
export type ReachedBy = "peers" | "public" | "nobody";

/** The JSON Schema of a setting. Its description completes the error message "x must be …". */
export interface Setting {
  readonly description: string;
  readonly [keyword: string]: unknown;
}

/** The tables and settings that an application adds to `cluster.toml`. */
export interface FileFormat<Kind extends string> {
  /** The kinds of processes. Each kind is a table that maps names to addresses. */
  readonly kinds: Readonly<Record<Kind, ReachedBy>>;
  /** The kinds of which a cluster needs at least one process. */
  readonly required: readonly Kind[];
  /** The application's own top-level settings. */
  readonly settings?: Readonly<Record<string, Setting>>;
  /** The prefix of the gateways' admin routes, if they have one. @internal */
  readonly adminPath?: string;
}

/** One problem in the file, reported as the key followed by the text. */
export interface Problem {
  readonly key: string;
  readonly text: string;
}

const HOST = String.raw`(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9][A-Za-z0-9.-]*)`;
/** Names must also be valid DNS names in a certificate. */
const NAME = "^[a-z][a-z0-9-]{0,30}$";
const NAME_RULE = "a name of lowercase letters, digits and hyphens";
const ADDRESS = matching(
  `^${HOST}:[1-9][0-9]{0,4}$`,
  'an address and a port, such as "10.0.0.1:7000"',
);
const ADDRESSES: Readonly<Record<ReachedBy, Setting>> = {
  peers: ADDRESS,
  public: ADDRESS,
  nobody: matching(`^${HOST}$`, 'an address without a port, such as "10.0.0.1"'),
};
const COUNT: Setting = { type: "integer", minimum: 1, description: "a positive integer" };
const PERCENT: Setting = { type: "number", minimum: 0, maximum: 100, description: "0 to 100" };
const DIRECTORY = matching(
  "^[^~$]",
  'an absolute path, or one relative to this file ("~" and "$VARIABLE" are not expanded)',
);
/** `writeOnly` keeps a value that may be a secret out of error messages. */
const COMMON_SETTINGS: Readonly<Record<string, Setting>> = {
  cluster: matching(NAME, NAME_RULE),
  data: DIRECTORY,
  certificates: DIRECTORY,
  keys: DIRECTORY,
  listen: matching(`^${HOST}$`, 'an address of this machine, such as "0.0.0.0"'),
  tokens: {
    type: "array",
    description: "written as [[tokens]], each with name, role and sha256",
    items: table(["name", "role", "sha256"], {
      name: matching("^[ -~]{1,64}$", "1 to 64 printable characters"),
      role: oneOf(ROLES),
      sha256: {
        ...matching("^[0-9a-f]{64}$", "the hash of a token, in hexadecimal"),
        writeOnly: true,
      },
    }),
  },
  route_roles: {
    type: "object",
    description: "a table of routes, each with a role",
    propertyNames: {
      pattern: String.raw`^[A-Z-]+ [/*]\S*$`,
      description: 'a method and a path, such as "DELETE /keys/:id"',
    },
    patternProperties: {
      "^(GET|HEAD|OPTIONS) ": oneOf(ROLES),
    },
    additionalProperties: oneOf(["write", "admin"]),
  },
  rate_limit: table(["requests"], { requests: COUNT, window_ms: COUNT }),
  log: table([], { level: oneOf(LOG_LEVELS) }),
  alerts: table([], {
    webhook: { ...matching("^https?://", "an http or https URL"), writeOnly: true },
    lag_entries: COUNT,
    disk_free_percent: PERCENT,
    quota_percent: PERCENT,
    error_percent: PERCENT,
    restarts: COUNT,
    dead_letters: COUNT,
    stalled_seconds: COUNT,
  }),
};

/** Returns the names of the settings that must come before the first table. */
export function topLevelSettings({ settings }: FileFormat<string>): readonly string[] {
  return Object.entries({ ...COMMON_SETTINGS, ...settings })
    .filter(([name, { type }]) => type !== "object" && name !== "tokens")
    .map(([name]) => name);
}

/** Validates each value of a parsed file on its own. */
export function schemaProblems(document: object, format: FileFormat<string>): Problem[] {
  const { kinds, required, settings } = format;
  const tables = Object.entries(kinds).map(([kind, reachedBy]) => [
    kind,
    {
      type: "object",
      description: `a table of names, each with ${ADDRESSES[reachedBy].description}`,
      propertyNames: { pattern: NAME },
      additionalProperties: ADDRESSES[reachedBy],
      ...(required.includes(kind) && { minProperties: 1 }),
    },
  ]);
  const properties = { ...COMMON_SETTINGS, ...settings, ...Object.fromEntries(tables) };
  const ajv = new Ajv({ allErrors: true, verbose: true, strictTypes: false });
  const check = ajv.compile(table(["cluster", ...required], properties));
  check(document);
  // Ajv reports an invalid name twice.
  const errors = (check.errors ?? []).filter(({ propertyName }) => propertyName === undefined);
  return errors.map(toProblem);
}

function toProblem({ instancePath, keyword, params, parentSchema, data }: ErrorObject): Problem {
  const key = instancePath
    .slice(1)
    .replaceAll("/", ".")
    .replace(/\.(\d+)/g, "[$1]")
    .replaceAll("~1", "/");
  const child = (name: string): string => (key === "" ? name : `${key}.${name}`);
  const known = (parentSchema as { properties?: Readonly<Record<string, Setting>> }).properties;
  if (keyword === "additionalProperties") {
    const text = `is an unknown key; valid keys are ${Object.keys(known ?? {}).join(", ")}`;
    return { key: child(params["additionalProperty"]), text };
  }
  if (keyword === "required") {
    const name: string = params["missingProperty"];
    return { key: child(name), text: `is missing: it must be ${known?.[name]?.description}` };
  }
  if (keyword === "propertyNames") {
    const { description = NAME_RULE } = parentSchema!["propertyNames"] as Partial<Setting>;
    return { key: child(params["propertyName"]), text: `must have ${description}` };
  }
  const { description, writeOnly } = parentSchema as Setting;
  return { key, text: `must be ${description}${writeOnly ? "" : `, not ${JSON.stringify(data)}`}` };
}

function matching(pattern: string, description: string): Setting {
  return { type: "string", pattern, description };
}

function oneOf(values: readonly string[]): Setting {
  return { enum: values, description: `one of ${values.join(", ")}` };
}

function table(required: readonly string[], properties: Record<string, Setting>): Setting {
  const description = "a table";
  return { type: "object", description, required, additionalProperties: false, properties };
}
