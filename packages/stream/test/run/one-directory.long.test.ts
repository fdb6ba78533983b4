import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { FileSystemError } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  createPipeline,
  fileCheckpoints,
  MemorySink,
  type Pipeline,
  runPipeline,
  savepointDirectory,
  type Source,
} from "../../src/index.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

function summing(source: Source<number>, sink: MemorySink<number>): Pipeline {
  const pipeline = createPipeline();
  pipeline
    .from(source)
    .named("numbers")
    .keyBy(() => "all")
    .reduce((sum, value) => sum + value)
    .named("sum")
    .to(sink, "sums");
  return pipeline;
}

describe("a checkpoint directory", () => {
  let directory: string;
  let dir: string;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "one-directory-"));
    dir = join(directory, "checkpoints");
  });

  afterEach(() => rm(directory, { recursive: true }));

  it("rejects a second run, which writes nothing, until the first has ended", async () => {
    const sink = new MemorySink<number>();
    const source = new Fed<number>();
    source.feed(1, 2);
    let begin = (): void => {};
    const began = new Promise<void>((resolve) => (begin = resolve));
    const told = { open: () => (begin(), source.open()) };
    const first = runPipeline(summing(told, sink), {
      checkpoints: fileCheckpoints({ directory: dir }),
    });
    await began;
    const names = await readdir(dir);
    const second = runPipeline(summing(new Fed(), sink), {
      checkpoints: fileCheckpoints({ directory: dir }),
    });
    await expect(second.done).rejects.toMatchObject({
      code: "in-use",
      message: `checkpoints: ${dir} is in use by process ${process.pid}; stop that run first, or give this one its own directory`,
    });
    expect(await readdir(dir)).toEqual(names);
    await first.stop(savepointDirectory(join(directory, "save")));

    const rest = new Fed<number>();
    rest.feed(3);
    rest.end();
    const next = runPipeline(summing(rest, sink), {
      checkpoints: fileCheckpoints({ directory: dir }),
    });
    expect(await next.done).toBe("finished");
    expect(sink.committed).toEqual([1, 3, 6]);
  });

  it("is released when its process is killed", async () => {
    const program = fileURLToPath(new URL("./programs/counting-for-ever.ts", import.meta.url));
    const child = spawn(process.execPath, [program, dir], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    await once(child.stdout, "data");
    const source = new Fed<number>();
    source.end();
    const refused = runPipeline(summing(source, new MemorySink()), {
      checkpoints: fileCheckpoints({ directory: dir }),
    });
    await expect(refused.done).rejects.toThrow(`in use by process ${child.pid}`);
    child.kill("SIGKILL");
    await once(child, "close");

    const checkpoints = fileCheckpoints({ directory: dir });
    const before = (await checkpoints.latest())?.id ?? 0;
    const run = runPipeline(summing(source, new MemorySink()), { checkpoints });
    expect(await run.done).toBe("finished");
    expect((await run.metrics()).checkpoints.lastId).toBe(before + 1);
  });

  it("stays locked until an abandoned write has finished", async () => {
    const clock = new VirtualClock();
    const disk = new MemoryFileSystem();
    let isHeld = false;
    const lock = async (path: string): Promise<AsyncDisposable> => {
      if (isHeld) throw new FileSystemError("in-use", path, `${path} is in use`);
      isHeld = true;
      return { [Symbol.asyncDispose]: async () => void (isHeld = false) };
    };
    let resume = (): void => {};
    const waits = new Promise<void>((resolve) => (resume = resolve));
    let isSlow = true;
    const fileSystem = new Proxy(disk, {
      get(target, name) {
        if (name === "syncDirectory" && isSlow) return () => waits;
        const value = Reflect.get(target, name) as unknown;
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
    const begin = (): ReturnType<typeof runPipeline> =>
      runPipeline(summing(new Fed(), new MemorySink()), {
        clock,
        checkpoints: fileCheckpoints({ directory: "/ck", fileSystem, lock }),
        checkpointIntervalMs: 10,
        checkpointTimeoutMs: 50,
      });
    await expect(pump(clock, begin().done)).rejects.toMatchObject({ code: "checkpoint-failed" });
    await expect(pump(clock, begin().done)).rejects.toMatchObject({ code: "in-use" });
    isSlow = false;
    resume();
    await pumpUntil(clock, () => !isHeld);
    const next = begin();
    expect(await pump(clock, next.stop())).toBe("stopped");
  });
});
