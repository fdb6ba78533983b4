import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { createInterface } from "node:readline";

/** Printed after each group of commands, to detect that the foreground ones have finished. */
const PROMPT = "<terminal prompt>";
/** Catches hangs. It is generous because a busy machine is slow. */
const COMMAND_TIMEOUT_MS = 60_000;

/** One bash session. Its variables and background processes persist between calls of `run`. */
export class Terminal {
  readonly #shell: ChildProcessWithoutNullStreams;
  readonly #events = new EventEmitter();
  #unread: string[] = [];
  #isBusy = false;
  #transcript = "";

  constructor(cwd: string) {
    // A process group of its own lets `stop` kill the background processes too.
    this.#shell = spawn("bash", [], { cwd, detached: true });
    // If this process dies, the shell's input ends, and it kills that group itself.
    this.#shell.stdin.write("trap 'kill -9 0' EXIT\n");
    this.#shell.stderr.on("data", (chunk) => (this.#transcript += String(chunk)));
    createInterface({ input: this.#shell.stdout }).on("line", (line) => {
      if (line === PROMPT) this.#isBusy = false;
      else {
        this.#unread.push(line);
        this.#transcript += `${line}\n`;
      }
      this.#events.emit("line");
    });
  }

  /** All commands so far, with their standard output and standard error. */
  get transcript(): string {
    return this.#transcript;
  }

  /**
   * Runs commands, and resolves with the lines of standard output since the previous call. It waits
   * for the foreground commands, and then until there are at least `minLines` lines.
   *
   * @throws Error with the transcript, if that takes longer than a minute.
   */
  async run(commands: string, minLines: number): Promise<string[]> {
    this.#isBusy = true;
    this.#transcript += `${commands.replaceAll(/^/gm, "$ ")}\n`;
    this.#shell.stdin.write(`{\n${commands}\n} </dev/null\necho '${PROMPT}'\n`);
    const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
    try {
      while (this.#isBusy || this.#unread.length < minLines) {
        await once(this.#events, "line", { signal });
      }
    } catch (cause) {
      throw new Error(`timed out waiting for ${minLines} lines:\n${this.#transcript}`, { cause });
    }
    return this.#unread.splice(0);
  }

  /** Kills the shell and every process that it started. */
  async stop(): Promise<void> {
    const { pid, exitCode, signalCode } = this.#shell;
    if (pid === undefined || exitCode !== null || signalCode !== null) return;
    process.kill(-pid, "SIGKILL");
    await once(this.#shell, "exit");
  }
}
