// Lets `quorate-keeper backup` read a running node's data. The node streams it over a loopback port to
// a caller that can read a private file in the data directory, and the caller writes the backup.
import { messageOf } from "@quorate/runtime/options/internal";
import { randomUUID, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { readFile, rm, writeFile } from "node:fs/promises";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";

interface Endpoint {
  readonly port: number;
  readonly callerToken: string;
  /**
   * Identifies the node to the caller. After a crash the file remains, and another program may have
   * the port.
   */
  readonly nodeToken: string;
}

const FILE_NAME = "backup-endpoint.json";
const HOST = "127.0.0.1";
const TOKEN_HEADER = "quorate-token";
const OWNER_ONLY = 0o600;
const MAX_CONNECTIONS = 16;
/** Either side gives up after this long without a byte. It exceeds the node's wait for a quorum. */
const IDLE_TIMEOUT_MS = 60_000;

/** Call this while the node holds the lock of `directory`. Returns a function that stops it. */
export async function serveBackups(
  directory: string,
  takeBackup: () => Promise<AsyncIterable<Uint8Array>>,
): Promise<() => Promise<void>> {
  const tokens = { callerToken: randomUUID(), nodeToken: randomUUID() };
  const expected = Buffer.from(tokens.callerToken);
  const server = createServer(({ headers }, response) => {
    const given = Buffer.from(String(headers[TOKEN_HEADER]));
    if (given.length !== expected.length || !timingSafeEqual(given, expected))
      return void response.writeHead(403).end();
    response.setHeader(TOKEN_HEADER, tokens.nodeToken);
    void takeBackup().then(
      // A failure cuts the response short, which the caller reports.
      (chunks) => pipeline(chunks, response).catch(() => {}),
      (error: unknown) => response.writeHead(503).end(messageOf(error)),
    );
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.timeout = IDLE_TIMEOUT_MS;
  await once(server.listen(0, HOST), "listening");
  server.on("error", () => {}); // A caller that could not be accepted reports that.
  const path = join(directory, FILE_NAME);
  const stop = async (): Promise<void> => {
    server.close().closeAllConnections();
    await rm(path, { force: true });
  };
  try {
    const endpoint: Endpoint = { port: (server.address() as AddressInfo).port, ...tokens };
    await rm(path, { force: true });
    await writeFile(path, JSON.stringify(endpoint), { mode: OWNER_ONLY, flag: "wx" });
  } catch (error) {
    await stop();
    throw error;
  }
  return stop;
}

/** Returns the contents of a backup file. Reading them throws if the node stops before their end. */
export async function requestBackup(directory: string): Promise<AsyncIterable<Uint8Array>> {
  let response: IncomingMessage;
  try {
    const stored = await readFile(join(directory, FILE_NAME), "utf8");
    const { port, callerToken, nodeToken } = JSON.parse(stored) as Endpoint;
    const headers = { [TOKEN_HEADER]: callerToken };
    const request = get({ host: HOST, port, headers, agent: false, timeout: IDLE_TIMEOUT_MS });
    request.on("timeout", () => request.destroy(new Error("the node did not respond")));
    request.on("error", () => {}); // Reported below, or by the response.
    [response] = (await once(request, "response")) as [IncomingMessage];
    if (response.headers[TOKEN_HEADER] !== nodeToken) {
      response.destroy();
      throw new Error(`another program has port ${port}`);
    }
  } catch (cause) {
    const remedy = "run this as the user of a running `quorate-keeper serve`, with its --data";
    throw new Error(`cannot reach a node in ${directory} (${messageOf(cause)}); ${remedy}`, {
      cause,
    });
  }
  if (response.statusCode !== 200) throw new Error(await text(response));
  return response;
}
