import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "./free-port.ts";
import { type Ready, ServerProcess } from "./server-process.ts";

/** A server on 127.0.0.1 with a folder of its own. */
export interface StartedServer {
  readonly port: number;
  /** The server's process, which a test can kill, pause and restart. */
  readonly process: ServerProcess;
  /** Kills the server and removes its directory. */
  stop(): Promise<void>;
}

/** How a server is run, once it has its folder and its port. */
export interface Launch {
  /** Runs the server itself, in the foreground. */
  readonly command: readonly string[];
  readonly ready: Ready;
  /** Working directory. @default the server's temporary directory */
  readonly cwd?: string;
}

/**
 * Creates a temporary directory, finds a free port, starts the server that `prepare` describes and
 * resolves when it is ready. On failure, kills the server and removes the directory.
 */
export async function startServer(
  name: string,
  prepare: (folder: string, port: number) => Launch | Promise<Launch>,
): Promise<StartedServer> {
  const directory = await mkdtemp(join(tmpdir(), `quorate-${name}-`));
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  try {
    const port = await freePort();
    const { command, ready, cwd = directory } = await prepare(directory, port);
    const process = new ServerProcess(command, cwd, ready);
    await process.start();
    const stop = async (): Promise<void> => {
      await process.kill();
      await remove();
    };
    return { port, process, stop };
  } catch (error) {
    await remove();
    throw error;
  }
}
