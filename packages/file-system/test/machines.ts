import { freePort, hasProgram, PEERS, type StartedServer, startServer } from "@quorate/servers";
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";

const PACKAGE = join(import.meta.dirname, "..");
export const CLIENTS: string = join(PEERS, "webhdfs-3.5.0");

/** Suffix for a test title that explains why Hadoop cannot run here. Empty if it can. */
export const noHadoop: string =
  existsSync(join(CLIENTS, "fetched")) && hasProgram("javac")
    ? ""
    : " (skipped: requires a JDK and packages/file-system/test/peers/fetch)";

/** Returns the command that runs a Java program with Hadoop's libraries and without logging. */
export function hadoop(...args: readonly string[]): string[] {
  return [
    "java",
    "--add-opens=java.base/java.lang=ALL-UNNAMED",
    "-Dlog4j.defaultInitOverride=true",
    "-cp",
    `${CLIENTS}/*`,
    ...args,
  ];
}

/** Lets the programs in a directory import this package and its dependencies, as last built. */
export async function install(directory: string): Promise<void> {
  const scope = "node_modules/@quorate";
  await mkdir(join(directory, scope), { recursive: true });
  await symlink(PACKAGE, join(directory, scope, "file-system"));
  for (const name of await readdir(join(PACKAGE, scope))) {
    await symlink(join(PACKAGE, scope, name), join(directory, scope, name));
  }
}

/** Copies the example to a directory, as `machine.mjs`. */
export async function installExample(directory: string): Promise<void> {
  await install(directory);
  const example = await readFile(join(PACKAGE, "examples/machine.mjs"), "utf8");
  await writeFile(join(directory, "machine.mjs"), example.replaceAll('"quorate/', '"@quorate/'));
}

/** Starts the example as the processes n0, n1, ..., each serving WebHDFS on its port. */
export async function startMachines(
  count: number,
  deadAfterMs: number = 60_000,
): Promise<StartedServer[]> {
  const list = await Promise.all(
    Array.from({ length: count }, async (_, at) => `n${at}=127.0.0.1:${await freePort()}`),
  );
  const start = (_node: string, at: number): Promise<StartedServer> =>
    startServer("files", async (directory, port) => {
      await installExample(directory);
      return {
        command: [
          process.execPath,
          "machine.mjs",
          `n${at}`,
          list.join(),
          `${port}`,
          `${deadAfterMs}`,
        ],
        ready: { says: "files are at" },
      };
    });
  return Promise.all(list.map(start));
}

/** Starts HDFS with a name node and three data nodes in one process. */
export function startHdfs(jvmOptions: readonly string[] = []): Promise<StartedServer> {
  return startServer("hdfs", (directory, port) => ({
    command: hadoop(
      ...jvmOptions,
      join(import.meta.dirname, "peers/Hdfs.java"),
      directory,
      `${port}`,
    ),
    ready: { says: "HDFS is up" },
  }));
}
