import { failureReason } from "@quorate/load-balancer";
import { type Command, InvalidArgumentError } from "commander";
import { type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { isIPv6 } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import type { Problem } from "../http/answers.ts";
import { printable } from "./terminal.ts";

/** What the options of a `gatewayCommand` come to. */
export interface GatewayOptions {
  /** Of a gateway on this machine. */
  readonly port: number;
  /** The file of a cluster; then the token is in the environment: arguments can be seen by all users. */
  readonly config?: string;
}

/** A request to a gateway. */
export interface GatewayCall {
  /** @default "GET" */
  readonly method?: string;
  /** Sent as JSON. */
  readonly body?: object;
  /** Sent as it is, in place of `body`. */
  readonly bytes?: () => AsyncIterable<Uint8Array>;
  /** Until the answer begins. @default 10_000, which is above what a gateway itself needs for most answers */
  readonly timeoutMs?: number;
  /** The request fails if no byte is sent or received for this long, in ms. @default no limit */
  readonly idleTimeoutMs?: number;
  /** Whether 404 means that what the user has named is not there. @default false */
  readonly namesResource?: boolean;
}

/** The variable that holds the token. */
const TOKEN = "QUORATE_TOKEN";
const TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 5_000;
const GATEWAY_PORT = 8_080;

/** A command that asks the gateway of a cluster that runs, which its options name. */
export function gatewayCommand(parent: Command, name: string): Command {
  return parent
    .command(name)
    .option("--port <number>", "of the cluster's gateway", wholeNumber(0), GATEWAY_PORT)
    .option("--config <file>", "of a cluster on several machines");
}

/** Parses the value of an option. */
export function wholeNumber(least: number): (written: string) => number {
  return (written) => {
    if (!/^\d{1,9}$/.test(written)) throw new InvalidArgumentError("It must be a whole number.");
    if (Number(written) >= least) return Number(written);
    throw new InvalidArgumentError(`It must be ${least} or more.`);
  };
}

/**
 * Asks the gateway of a cluster that runs, and resolves to its answer, which has `field`: else another
 * program listens there. Of several gateways, the first one that can be reached is asked.
 *
 * @throws {ClusterError} `not-running`; `invalid-option` for a 400, 401 or 403, `not-ready` for a 503.
 */
export async function askGateway<T>(
  options: GatewayOptions,
  format: FileFormat<string>,
  path: string,
  field: keyof T & string,
  call: GatewayCall = {},
): Promise<T> {
  const answer = await sendToGateway(options, format, path, call);
  const value = parsed(await bodyOf(answer, call));
  if (value && field in value) return value as T;
  throw notRunning(answer.url, new Error("it answers with status 200, and something else"));
}

/** An answer whose body is still to be read. */
export interface GatewayAnswer {
  readonly url: string;
  readonly response: IncomingMessage;
}

/** As `askGateway`, for answers of any kind. @throws as it, and a `Conflict`. */
export async function sendToGateway(
  options: GatewayOptions,
  format: FileFormat<string>,
  path: string,
  call: GatewayCall = {},
): Promise<GatewayAnswer> {
  const answer = await sendToFirst(await gatewaysOf(options, format), path, call);
  const { url, response } = answer;
  const status = response.statusCode!;
  if (status === 200) return answer;
  const problem = printable(parsed(await bodyOf(answer, call)) ?? {}) as Partial<Problem>;
  const { detail } = problem;
  const isMistake = status === 400 || (status === 404 && call.namesResource);
  if (isMistake && detail) throw new ClusterError("invalid-option", detail);
  if ((status === 401 || status === 403) && detail) {
    throw new ClusterError("invalid-option", `${detail}; ${TOKEN} has the token of this command`);
  }
  if ((status === 503 || status === 504) && detail) throw new ClusterError("not-ready", detail);
  if (status === 409 && detail) throw new Conflict(detail, problem as Problem);
  throw notRunning(url, new Error(`it answers with status ${status}`));
}

/** What a store refuses, whatever the cluster's state: 409, with a `code`. */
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
    throw notRunning(url, late(cause as Error, call));
  }
}

interface Gateways {
  readonly origins: readonly string[];
  /** Of a cluster that has a file. */
  readonly token?: string | undefined;
  /** The cluster's own authority. */
  readonly ca?: Buffer;
}

async function gatewaysOf(
  { port, config }: GatewayOptions,
  format: FileFormat<string>,
): Promise<Gateways> {
  if (config === undefined) return { origins: [`http://127.0.0.1:${port}`] };
  const { readClusterFile } = await import("../../nodes/machines/cluster-file.ts");
  const { places, certificates } = await readClusterFile(config, format);
  const scheme = certificates === undefined ? "http" : "https";
  const origins = Object.values(places["gateways"] ?? {}).map(
    (place) => `${scheme}://${isIPv6(place.host) ? `[${place.host}]` : place.host}:${place.port}`,
  );
  const token = process.env[TOKEN];
  if (certificates === undefined) return { origins, token };
  const { readAuthority } = await import("../../nodes/machines/certificates.ts");
  return { origins, token, ca: await readAuthority(certificates) };
}

async function sendToFirst(
  gateways: Gateways,
  path: string,
  call: GatewayCall,
): Promise<GatewayAnswer> {
  for (const [at, origin] of gateways.origins.entries()) {
    const url = `${origin}${path}`;
    try {
      return await send(url, gateways, call);
    } catch (cause) {
      const wasNotSent = failureReason(cause) === "connect";
      if (!wasNotSent || at === gateways.origins.length - 1) throw notRunning(url, cause as Error);
    }
  }
  throw new ClusterError("invalid-option", "the file names no gateway");
}

/** By Node's own client: another one would take longer to load than most answers take. */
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
    call.on("error", (error) => reject(late(error, options)));
    call.on("response", (response) => resolve({ url, response }));
    if (!bytes) return void call.end(body && JSON.stringify(body));
    // Not before there is a connection: another gateway may have to be asked.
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

function late(error: Error, { timeoutMs = TIMEOUT_MS }: GatewayCall): Error {
  return error.name === "AbortError" ? new Error(`no answer within ${timeoutMs / 1_000} s`) : error;
}

function parsed(body: string): object | undefined {
  try {
    const value: unknown = JSON.parse(body);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined; // another program's answer
  }
}

function notRunning(url: string, cause: Error): ClusterError {
  const message =
    `no gateway of a cluster at ${url}: ${cause.message}; ` +
    `start one, or name its --port, or the --config of its cluster`;
  return new ClusterError("not-running", message, { cause });
}
