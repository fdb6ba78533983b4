import { once } from "node:events";
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { homedir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { S3 } from "@aws-sdk/client-s3";
import { systemClock, systemRandom } from "@quorate/runtime";
import { bucketIn, type LoadSdk, S3Bucket } from "@quorate/runtime/s3/internal";
import { freePort, type StartedServer, startServer } from "@quorate/servers";

interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

const loadSdk: LoadSdk = () => import("@aws-sdk/client-s3");

const cache =
  process.env["QUORATE_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate");
const weed = join(cache, "seaweedfs-4.18", "weed");

/**
 * A suffix for a suite's title that explains why it is skipped. Empty if SeaweedFS is installed.
 */
export const missing: string = existsSync(weed)
  ? ""
  : " (skipped: SeaweedFS is not installed; run packages/kv/test/peers/fetch)";

/** Has all permissions, including creating buckets. */
export const OWNER: S3Credentials = {
  accessKeyId: "owner",
  secretAccessKey: "the-owner's/+secret",
};
/** Has read-only access. */
export const READER: S3Credentials = { accessKeyId: "reader", secretAccessKey: "a-reader's" };

/** SeaweedFS with its S3 gateway, on 127.0.0.1. It checks signatures. */
export async function startSeaweedfs(): Promise<StartedServer> {
  const sockets: string[] = [];
  const server = await startServer("seaweedfs", async (directory, port) => {
    const identities = [
      { name: "owner", credentials: [keysOf(OWNER)], actions: ["Admin", "Read", "Write", "List"] },
      { name: "reader", credentials: [keysOf(READER)], actions: ["Read", "List"] },
    ];
    await writeFile(join(directory, "s3.json"), JSON.stringify({ identities }));
    const command = [
      weed,
      "-logdir",
      directory,
      "server",
      "-dir",
      directory,
      "-ip=127.0.0.1",
      "-ip.bind=127.0.0.1",
      "-filer",
      "-s3",
      `-s3.port=${port}`,
      "-s3.port.iceberg=0",
      "-s3.config=s3.json",
      "-filer.localSocket=filer.sock",
      "-s3.localSocket=s3.sock",
      // The default of 30 GB per volume may exceed a test machine's disk.
      "-master.volumeSizeLimitMB=64",
      "-volume.max=20",
    ];
    for (const part of ["master", "volume", "filer", "s3"]) {
      if (part !== "s3") command.push(`-${part}.port=${await freePort()}`);
      const grpcPort = await freePort();
      command.push(`-${part}.port.grpc=${grpcPort}`);
      sockets.push(`/tmp/seaweedfs-${part}-grpc-${grpcPort}.sock`);
    }
    return { command, ready: { says: "Start Seaweed S3 API Server" } };
  });
  const stop = async (): Promise<void> => {
    await server.stop();
    await Promise.all(sockets.map((socket) => rm(socket, { force: true })));
  };
  return { ...server, stop };
}

function keysOf({ accessKeyId, secretAccessKey }: S3Credentials): object {
  return { accessKey: accessKeyId, secretKey: secretAccessKey };
}

/** The variables that send every request to a local port, and none to a metadata service. */
export function s3Variables(
  port: number,
  credentials: S3Credentials = OWNER,
): Record<string, string> {
  return {
    AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${port}`,
    AWS_REGION: "us-east-1",
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_SESSION_TOKEN: "",
    AWS_EC2_METADATA_DISABLED: "true",
  };
}

/** Returns the SDK's client, for requests that the packages do not send. */
export async function ownerClient({ port }: StartedServer): Promise<S3> {
  const sdk = await loadSdk();
  const endpoint = `http://127.0.0.1:${port}`;
  return new sdk.S3({ endpoint, region: "us-east-1", credentials: { ...OWNER } });
}

/** Creates a bucket, and returns its owner's client. */
export async function createBucket(server: StartedServer, name: string): Promise<S3Bucket> {
  await (await ownerClient(server)).createBucket({ Bucket: name });
  return new S3Bucket(bucketIn(s3Variables(server.port), name, loadSdk), systemClock, systemRandom);
}

export interface CountingProxy {
  readonly port: number;
  /** The requests, and the bytes in their responses. */
  readonly totals: { requests: number; bytes: number };
  stop(): Promise<void>;
}

/** Forwards requests to the server. A job that blocks this thread cannot use it. */
export async function startCountingProxy({ port }: StartedServer): Promise<CountingProxy> {
  const totals = { requests: 0, bytes: 0 };
  const proxy = createServer((incoming, response) => {
    totals.requests++;
    const { method, url: path, headers } = incoming;
    const outgoing = request({ host: "127.0.0.1", port, method, path, headers }, (reply) => {
      reply.on("data", (chunk: Buffer) => (totals.bytes += chunk.length));
      pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), () => {});
    });
    outgoing.on("error", () => response.destroy());
    incoming.pipe(outgoing);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const stop = async (): Promise<void> => {
    proxy.closeAllConnections();
    await once(proxy.close(), "close");
  };
  return { port: (proxy.address() as AddressInfo).port, totals, stop };
}
