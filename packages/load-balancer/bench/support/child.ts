import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

/** A server that runs in a child process. */
export interface Child {
  readonly pid: number;
  readonly port: number;
  stop(): Promise<void>;
}

/** Forks a script, given relative to this directory or as a URL, and waits for its port. */
export async function startChild(script: string, args: readonly string[] = []): Promise<Child> {
  const child: ChildProcess = fork(fileURLToPath(new URL(script, import.meta.url)), [...args], {
    execArgv: ["--conditions=@quorate/source"],
  });
  const [port] = (await once(child, "message")) as [number];
  const stop = async (): Promise<void> => {
    const exited = once(child, "exit");
    child.disconnect();
    await exited;
  };
  return { pid: child.pid ?? 0, port, stop };
}
