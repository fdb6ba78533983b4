/** The HTTP client that the commands use to call a gateway. */
import { failureReason } from "@quorate/load-balancer/internal";
import { type Command, InvalidArgumentError } from "commander";
import { type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { isIPv6 } from "node:net";
import { resolve as resolvePath } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import { readAdminToken } from "../admin-token.ts";
import type { Problem } from "../http/answers.ts";
import { findPort } from "../local-port.ts";
import { printableStrings } from "./terminal.ts";

/** The parsed options of a `gatewayCommand`. */
export interface GatewayOptions {
  /** Port of a gateway on this machine, by default that of `data`. Ignored if `config` is set. */
  readonly port?: number;
  /** Data directory of `up`, which has its port and admin token. Ignored if `config` is set. */
  readonly data: string;
  /**
   * Path of a cluster file that lists the gateways. The token is then read from `QUORATE_TOKEN`,
   * because every user of a machine can see command-line arguments.
   */
  readonly config?: string;
}

/** A request to a gateway. */
export interface GatewayCall {
  /** @default "GET" */
  readonly method?: string;
  /** Request body, sent as JSON. */
  readonly body?: object;
  /** Returns a binary request body, which is sent instead of `body`. */
  readonly bytes?: () => AsyncIterable<Uint8Array>;
  /**
   * Timeout for the request and its response, in ms.
   *
   * @default 10_000, which exceeds the gateway's own timeout for most routes
   */
  readonly timeoutMs?: number;
  /** The request fails if no byte is sent or received for this long, in ms. @default no limit */
  readonly idleTimeoutMs?: number;
  /** Whether a 404 means that a resource named by the user does not exist. @default false */
  readonly namesResource?: boolean;
}

const TOKEN_VARIABLE = "QUORATE_TOKEN";
const TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 5_000;
const MAX_PORT = 65_535;
/** Statuses of a gateway that is rate limiting, unavailable or has timed out. */
const NOT_READY_STATUSES: ReadonlySet<number> = new Set([429, 503, 504]);

/** Adds a subcommand with the options `--port`, `--data` and `--config`, which select a gateway. */
export function gatewayCommand(parent: Command, name: string): Command {
  let program = parent;
  while (program.parent) program = program.parent;
  return parent
    .command(name)
    .option(
      "--port <number>",
      "the gateway's port on this machine (default: that of up)",
      parsePort,
    )
    .option(
      "--data <directory>",
      "data directory of up, for its port and token",
      `.${program.name()}`,
    )
    .option("--config <file>", "cluster file, for a cluster on several machines");
}

/** Returns a commander parser for an integer option from `min` to 999,999,999. */
export function wholeNumber(min: number): (input: string) => number {
  return (input) => {
    if (!/^\d{1,9}$/.test(input)) {
      throw new InvalidArgumentError("It must be an integer of up to 9 digits, without a sign.");
    }
    if (Number(input) >= min) return Number(input);
    throw new InvalidArgumentError(`It must be ${min} or more.`);
  };
}

function parsePort(input: string): number {
  const port = wholeNumber(0)(input);
  if (port > MAX_PORT) throw new InvalidArgumentError(`It must be ${MAX_PORT} or less.`);
  return port;
}

/**
 * Sends a request to the gateway of a running cluster, and resolves to the JSON response. If the
 * cluster file lists several gateways, the first one that accepts a connection is used. Only a GET
 * is retried on the next gateway after it may have been sent.
 *
 * @param field A property that the response must have. Without it, the server is not a gateway.
 * @throws {ClusterError} `not-running` if no gateway responds; `invalid-option` for status 400, 401
 * or 403; `not-ready` for status 429, 503 or 504.
 */
export async function askGateway<T>(
  options: GatewayOptions,
  format: FileFormat<string>,
  path: string,
  field: (keyof T & string) | undefined,
  call: GatewayCall = {},
): Promise<T> {
  const answer = await sendToGateway(options, format, path, call);
  const value = parseObject(await bodyOf(answer, call));
  if (value && (field === undefined || field in value)) return value as T;
  const expected = field === undefined ? "JSON object" : `"${field}" field`;
  throw notRunning(answer.url, new Error(`the response has status 200 but no ${expected}`));
}

/** A response whose body has not been read yet. */
export interface GatewayAnswer {
  readonly url: string;
  readonly response: IncomingMessage;
}

/**
 * Same as `askGateway`, but leaves the response body to the caller.
 *
 * @throws {ClusterError} The same codes as `askGateway`.
 * @throws {Conflict} For status 409.
 */
export async function sendToGateway(
  options: GatewayOptions,
  format: FileFormat<string>,
  path: string,
  call: GatewayCall = {},
): Promise<GatewayAnswer> {
  const gateways = await gatewaysOf(options, format);
  const answer = await sendToFirst(gateways, `${format.adminPath ?? ""}${path}`, call);
  const { url, response } = answer;
  const status = response.statusCode ?? 0;
  if (status === 200) return answer;
  const problem = printableStrings(
    parseObject(await bodyOf(answer, call)) ?? {},
  ) as Partial<Problem>;
  const { detail } = problem;
  if (status === 400 && detail) throw new ClusterError("invalid-option", detail);
  if (status === 404 && call.namesResource && detail) {
    throw new ClusterError("invalid-option", detail);
  }
  if ((status === 401 || status === 403) && detail) {
    throw new ClusterError("invalid-option", gateways.explainDenial(detail));
  }
  if (NOT_READY_STATUSES.has(status) && detail) throw new ClusterError("not-ready", detail);
  if (status === 409 && detail) throw new Conflict(detail, problem as Problem);
  throw notRunning(url, new Error(`the response has status ${status}`));
}

/** A 409 response: a store rejected the request, and `problem.code` has the store's error code. */
export class Conflict extends Error {
  readonly problem: Problem;

  constructor(detail: string, problem: Problem) {
    super(detail);
    this.problem = problem;
  }
}

async function bodyOf({ url, response }: GatewayAnswer, call: GatewayCall): Promise<string> {
  try {
    return await text(response);
  } catch (cause) {
    throw noResponse(url, explainTimeout(cause as Error, call), call);
  }
}

interface Gateways {
  readonly origins: readonly string[];
  /** The API token. That of `QUORATE_TOKEN` is sent only to the gateways of a cluster file. */
  readonly token?: string | undefined;
  /** Returns the error message for a response with status 401 or 403. */
  readonly explainDenial: (detail: string) => string;
  /** The certificate of the cluster's certificate authority. */
  readonly ca?: Buffer;
}

async function gatewaysOf(
  { port, data, config }: GatewayOptions,
  format: FileFormat<string>,
): Promise<Gateways> {
  if (config === undefined) return localGateway(port ?? (await portOfUp(data)), data);
  const { readClusterFile } = await import("../../nodes/machines/cluster-file.ts");
  const { places, certificates } = await readClusterFile(config, format);
  const scheme = certificates === undefined ? "http" : "https";
  const origins = Object.values(places["gateways"] ?? {}).map(
    (place) => `${scheme}://${isIPv6(place.host) ? `[${place.host}]` : place.host}:${place.port}`,
  );
  const token = process.env[TOKEN_VARIABLE];
  const explainDenial = (detail: string): string =>
    `${detail}; with --config, this command sends the token in ${TOKEN_VARIABLE}`;
  if (certificates === undefined) return { origins, token, explainDenial };
  const { readAuthority } = await import("../../nodes/machines/certificates.ts");
  return { origins, token, explainDenial, ca: await readAuthority(certificates) };
}

/** No port is assumed, because the gateway of another project might listen there. */
async function portOfUp(data: string): Promise<number> {
  const advice =
    "start the cluster, or select it with --data, --port or, on several machines, --config";
  const port = await findPort(data).catch((cause: Error) => {
    const message = `cannot read the cluster's port in ${data}: ${cause.message}; ${advice}`;
    throw new ClusterError("not-running", message, { cause });
  });
  if (port !== undefined) return port;
  throw new ClusterError("not-running", `no cluster is running in ${resolvePath(data)}; ${advice}`);
}

/** A missing token is no error yet, because "no cluster is running" is the more useful message. */
async function localGateway(port: number, data: string): Promise<Gateways> {
  let problem = `rejected the token in ${data}`;
  const token = await readAdminToken(data).catch(({ code, path }: NodeJS.ErrnoException) => {
    problem = `requires a token, and ${path} cannot be read (${code})`;
    return undefined;
  });
  const explainDenial = (): string =>
    `the gateway on port ${port} ${problem}: pass the data directory of its up with --data, as the ` +
    "user who runs it, or its cluster file with --config";
  return { origins: [`http://127.0.0.1:${port}`], token, explainDenial };
}

async function sendToFirst(
  gateways: Gateways,
  path: string,
  call: GatewayCall,
): Promise<GatewayAnswer> {
  for (const [index, origin] of gateways.origins.entries()) {
    const url = `${origin}${path}`;
    try {
      return await send(url, gateways, call);
    } catch (cause) {
      const canRepeat = (call.method ?? "GET") === "GET" || failureReason(cause) === "connect";
      if (!canRepeat) throw noResponse(url, cause as Error, call);
      if (index === gateways.origins.length - 1) throw notRunning(url, cause as Error);
    }
  }
  throw new ClusterError("invalid-option", "the cluster file lists no gateway; add [gateways]");
}

/** Uses `node:http`, because loading an HTTP library takes longer than most requests. */
function send(url: string, { token, ca }: Gateways, options: GatewayCall): Promise<GatewayAnswer> {
  const { method = "GET", body, bytes, timeoutMs = TIMEOUT_MS, idleTimeoutMs = 0 } = options;
  const request = url.startsWith("https:") ? requestHttps : requestHttp;
  return new Promise((resolve, reject) => {
    const call = request(url, {
      agent: false,
      method,
      ...(ca !== undefined && { ca }),
      timeout: CONNECT_TIMEOUT_MS,
      signal: AbortSignal.timeout(timeoutMs),
      headers: {
        ...(body && { "content-type": "application/json" }),
        ...(bytes && { "content-type": "application/octet-stream" }),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      },
    });
    call.on("socket", (socket) => socket.once("connect", () => socket.setTimeout(idleTimeoutMs)));
    call.on("timeout", () => {
      if (call.socket?.connecting === false) {
        return void call.destroy(new Error(`no data for ${idleTimeoutMs / 1_000} s`));
      }
      const message = `no connection within ${CONNECT_TIMEOUT_MS / 1_000} s`;
      call.destroy(Object.assign(new Error(message), { code: "unreachable" }));
    });
    call.on("error", (error) => reject(explainTimeout(error, options)));
    call.on("response", (response) => resolve({ url, response }));
    if (!bytes) return void call.end(body && JSON.stringify(body));
    // Read the body only after connecting, because a failed connection moves on to the next gateway.
    call.on("socket", (socket) =>
      socket.once(
        "connect",
        () =>
          void Readable.from(bytes())
            .on("error", (error) => call.destroy(error))
            .pipe(call),
      ),
    );
  });
}

/** Replaces the generic error of an expired `AbortSignal` with one that names the timeout. */
function explainTimeout(error: Error, { timeoutMs = TIMEOUT_MS }: GatewayCall): Error {
  return error.name === "AbortError"
    ? new Error(`no response within ${timeoutMs / 1_000} s`)
    : error;
}

function parseObject(body: string): object | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined; // Not JSON, so the server is not a gateway.
  }
}

/** The error for a request that may have reached the gateway, so a change may have been applied. */
function noResponse(url: string, cause: Error, { method = "GET" }: GatewayCall): ClusterError {
  if (method === "GET") return notRunning(url, cause);
  const message =
    `${method} ${url} got no complete response: ${cause.message}; ` +
    "the outcome is unknown, so check the cluster before you repeat the command";
  return new ClusterError("not-running", message, { cause });
}

function notRunning(url: string, cause: Error): ClusterError {
  const message =
    `no cluster gateway at ${url}: ${cause.message}; ` +
    "start the cluster, or select its gateway with --port or --config";
  return new ClusterError("not-running", message, { cause });
}
