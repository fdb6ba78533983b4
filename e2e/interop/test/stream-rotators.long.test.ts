import { execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createPipeline, fileCheckpoints } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";
import roll from "pino-roll";
import { createStream } from "rotating-file-stream";
import { describe, expect, it, onTestFinished } from "vitest";
import DailyRotateFile from "winston-daily-rotate-file";

interface Writer {
  /** Resolves when the line is in a file. The tenth line of a file starts a rotation. */
  write(line: string): Promise<unknown>;
  close(): Promise<unknown>;
}

const LINE_BYTES = 100;
const FILE_BYTES = 10 * LINE_BYTES;

function logrotate(settings: string): (directory: string) => Promise<Writer> {
  return async (directory) => {
    const [log, config] = [join(directory, "app.log"), join(directory, "../logrotate.conf")];
    writeFileSync(config, `${log} {\nrotate 99\n${settings}\n}\n`, { mode: 0o600 });
    let count = 0;
    return {
      async write(line) {
        appendFileSync(log, `${line}\n`);
        if (++count % 10 > 0) return;
        execFileSync("/usr/sbin/logrotate", ["--force", "--state", `${config}.state`, config]);
      },
      close: async () => {},
    };
  };
}

const ROTATORS: Record<string, (directory: string) => Promise<Writer>> = {
  "logrotate with delaycompress": logrotate("create\ncompress\ndelaycompress"),
  "logrotate with copytruncate": logrotate("copytruncate\ncompress"),
  "logrotate with olddir": logrotate("create\nolddir old\ncreateolddir\nextension .log"),
  async "rotating-file-stream"(path) {
    const log = createStream("app.log", { path, size: `${FILE_BYTES}B`, compress: "gzip" });
    return {
      write: (line) => new Promise((resolve) => log.write(`${line}\n`, resolve)),
      close: () => new Promise<void>((resolve) => log.end(resolve)),
    };
  },
  async "winston-daily-rotate-file"(dirname) {
    const options = { dirname, filename: "app-%DATE%.log", maxSize: "1k", zippedArchive: true };
    const log = new DailyRotateFile(options);
    let archiving = 0;
    let [current] = await once(log, "new");
    log.on("new", (name) => (current = name));
    log.on("rotate", () => archiving++).on("archive", () => archiving--);
    return {
      async write(line) {
        log.log!({ [Symbol.for("message")]: line }, () => {});
        // It calls back before it writes, and would compress a file without its pending lines.
        await expect.poll(() => readFileSync(current, "utf8"), { interval: 2 }).toContain(line);
      },
      async close() {
        const finished = once(log, "finish");
        log.close!();
        await finished;
        await expect.poll(() => archiving).toBe(0);
      },
    };
  },
  async "pino-roll"(directory) {
    const log = await roll({ file: join(directory, "app.log"), size: "1k", symlink: true });
    return {
      write: (line) => Promise.all([once(log, "drain"), log.write(`${line}\n`)]),
      close: () => Promise.all([once(log, "close"), log.end()]),
    };
  },
};

describe.each([
  ["all files", {}],
  ["the names that end with .log", { matches: (name: string) => name.endsWith(".log") }],
])("scheduled runs over %s", (_, selection) => {
  it.each(Object.keys(ROTATORS))("commit each line of %s once", async (rotator) => {
    const root = mkdtempSync(join(tmpdir(), "quorate-rotators-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const directory = join(root, "logs");
    mkdirSync(directory);
    const run = (): Promise<string[]> => {
      const source = filesSource({ directory, format: textLines(), ...selection });
      const checkpoints = fileCheckpoints({ directory: join(root, "checkpoints") });
      return Array.fromAsync(createPipeline().from(source).named("logs").results({ checkpoints }));
    };
    const read = await run();
    const written: string[] = [];
    const writer = await ROTATORS[rotator]!(directory);
    for (const count of [3, 4, 8, 25, 1, 9, 33]) {
      for (let left = count; left > 0; left--) {
        written.push(`request ${written.length} `.padEnd(LINE_BYTES - 1, "."));
        await writer.write(written.at(-1)!);
      }
      read.push(...(await run()));
    }
    await writer.close();
    read.push(...(await run()));
    expect(readdirSync(directory, { recursive: true }).length).toBeGreaterThan(1);
    expect(read.toSorted()).toEqual(written.toSorted());
  });
});
