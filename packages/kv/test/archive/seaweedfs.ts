import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { freePort, type StartedServer, startServer } from "@quorate/servers";
import type { S3Credentials } from "../../src/archive/index.ts";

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
