import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { transform } from "esbuild";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { POSTGRES, runAsAdmin } from "./servers/postgres.ts";
import { REDIS } from "./servers/redis.ts";
import { Workbench } from "./servers/workbench.ts";

const PACKAGE = join(import.meta.dirname, "..");

function codeBlocks(path: string, language = /^ts (fragment|program)$/): string[] {
  const blocks = readFileSync(join(PACKAGE, path), "utf8").matchAll(/```(.+)\n([^]*?)```/g);
  return [...blocks].filter((block) => language.test(block[1]!)).map((block) => block[2]!);
}

/** Runs TypeScript in a process that is killed when the test ends. */
async function start(source: string, env: Record<string, string>, cwd = PACKAGE) {
  const { code } = await transform(source.replaceAll('"quorate/', '"@quorate/'), {
    loader: "ts",
    target: "node26",
    tsconfigRaw: { compilerOptions: { experimentalDecorators: true } },
  });
  const child = spawn(process.execPath, ["--input-type=module"], {
    cwd,
    env: { ...process.env, ...env },
    stdio: ["pipe", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  child.stdin.end(code);
  return { child, lines: createInterface(child.stdout) };
}

async function outputOf(
  source: string,
  env: Record<string, string>,
  cwd?: string,
): Promise<string[]> {
  const { child, lines } = await start(source, env, cwd);
  const output: string[] = [];
  lines.on("line", (line) => output.push(line));
  expect(await once(child, "close")).toEqual([0, null]);
  return output;
}

/** Resolves to the status of a request on a new connection, or to `undefined` if it fails. */
function statusOf(url: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    const request = get(url, { agent: false }, (response) => resolve(response.resume().statusCode));
    request.on("error", () => resolve(undefined));
  });
}

function benchOf(kind: typeof REDIS): Workbench {
  const bench = new Workbench(kind);
  beforeAll(() => bench.start());
  afterEach(() => bench.closeAll());
  afterAll(() => bench.stop());
  return bench;
}

describe.skipIf(REDIS.missing)(`the guides on Redis ${REDIS.missing ?? ""}`, () => {
  const bench = benchOf(REDIS);
  const env = () => ({ REDIS_URL: `redis://127.0.0.1:${bench.server.port}` });
  const [nodeCron, nest] = codeBlocks("../../docs/run-a-job-once.md");
  /** The guide's `locks.js` and `report.js`. Each call of `once` prints its result and its tick. */
  const MODULES = `
    import { Redis } from "ioredis";
    import { createLocks } from "quorate/distributed-lock";
    import { createRedisStore } from "quorate/distributed-lock/redis";
    const shared = createLocks(createRedisStore(new Redis(process.env.REDIS_URL)), { ttlMs: 3_000 });
    const sendReport = (tick) => tick;
    const locks = {
      async once(...call) {
        const { kind, value } = await shared.once(...call);
        console.log(kind, value);
      },
    };`;
  const START_NEST = `
    import { Module } from "@nestjs/common";
    import { NestFactory } from "@nestjs/core";
    import { ScheduleModule } from "@nestjs/schedule";
    @Module({ imports: [ScheduleModule.forRoot()], providers: [ReportJob] })
    class App {}
    await NestFactory.createApplicationContext(App, { logger: ["error"] });`;

  it("the README's Redis example runs unchanged", async () => {
    const output = await outputOf(codeBlocks("README.md")[0]!, env());
    expect(output).toEqual([expect.stringMatching(/^held under token \d+$/)]);
  });

  it.each([
    ["node-cron", nodeCron!],
    ["NestJS", nest! + START_NEST],
  ])("with %s, two instances complete each tick once", async (_, example) => {
    const everySecond = example
      .replaceAll(/^import .* from "\.\/.*$/gm, "")
      .replace('"0 * * * *"', '"* * * * * *"')
      .replace("60_000", "1_000");
    const fleet = await Promise.all([1, 2].map(() => start(MODULES + everySecond, env())));
    const output: string[] = [];
    const withKind = (kind: string) => output.filter((line) => line.startsWith(kind));
    await new Promise<void>((resolve) => {
      for (const { lines } of fleet) {
        lines.on("line", (line) => {
          output.push(line);
          if (withKind("skipped").length >= 3 && withKind("completed").length >= 3) resolve();
        });
      }
    });
    const completed = withKind("completed");
    expect(completed).toEqual([...new Set(completed)]);
    expect(completed.filter((line) => !line.endsWith("000"))).toEqual([]);
  });

  it("the NestJS recipe stops under load without failing a request that it accepted", async () => {
    const CLIENTS = 20;
    const WARM_UP = 200;
    // After the warm-up, requests take their lock only once the shutdown has begun.
    const program = `${MODULES.slice(0, MODULES.indexOf("const locks"))}
      const locks = shared;
      ${nest!.replaceAll(/^import .* from "\.\/.*$/gm, "")}
      import { Controller, Get, Module } from "@nestjs/common";
      import { NestFactory } from "@nestjs/core";
      import { ScheduleModule } from "@nestjs/schedule";
      let accepted = 0, resume;
      const shutdown = new Promise((resolve) => (resume = resolve));
      @Controller()
      class Transfers {
        @Get()
        async transfer() {
          const number = ++accepted;
          console.log("accepted");
          if (number > ${WARM_UP}) await shutdown;
          return locks.mutexes(["bank", "accounts/" + (number % 5)]).run(() => "done");
        }
        beforeApplicationShutdown() { resume(); }
      }
      @Module({ imports: [ScheduleModule.forRoot()], controllers: [Transfers], providers: [ReportJob] })
      class App {}
      const app = await NestFactory.create(App, { logger: false });
      await app.enableShutdownHooks().listen(0, "127.0.0.1");
      console.log(await app.getUrl());`;
    const { child, lines } = await start(program, env());
    const closed = once(child, "close");
    const [url] = await once(lines, "line");
    let accepted = 0;
    lines.on("line", () => ++accepted === WARM_UP + CLIENTS && child.kill("SIGTERM"));
    const statuses: number[] = [];
    const client = async (): Promise<void> => {
      for (let status; (status = await statusOf(url));) statuses.push(status);
    };
    await Promise.all([closed, ...Array.from({ length: CLIENTS }, client)]);
    expect(accepted).toBeGreaterThanOrEqual(WARM_UP + CLIENTS);
    expect(statuses).toEqual(Array(accepted).fill(200));
  });

  it('both programs of "Switch from redlock" run unchanged', async () => {
    const [redlock, quorate] = codeBlocks("../../docs/reference/distributed-lock-redlock.md");
    // Only the benchmarks depend on redlock.
    expect(await outputOf(redlock!, env(), join(PACKAGE, "bench"))).toEqual(["transferring"]);
    expect(await outputOf(quorate!, env())).toEqual(["transferring"]);
  });

  it("another instance completes a tick whose process is killed, with a larger token", async () => {
    const hang = "({ token }) => new Promise(() => console.log(String(token)))";
    const { child, lines } = await start(`${MODULES} await shared.once("job", 1, ${hang});`, env());
    const [firstToken] = await once(lines, "line");
    const takeover = (await bench.locks({})).once("job", 1, ({ token }) => token);
    child.kill("SIGKILL");
    expect((await takeover).value).toBeGreaterThan(BigInt(firstToken));
  });
});

describe.skipIf(POSTGRES.missing)(`the guides on PostgreSQL ${POSTGRES.missing ?? ""}`, () => {
  const bench = benchOf(POSTGRES);
  const GUIDE = "../../docs/fencing-tokens.md";

  it("the fenced table rejects a holder that lost its lock between read and write", async () => {
    const { port } = bench.server;
    await runAsAdmin(
      port,
      `${codeBlocks(GUIDE, /^sql$/)[0]} INSERT INTO prices VALUES ('tea', 100)`,
    );
    const program = `${codeBlocks(GUIDE)[0]}
      import pg from "pg";
      import { createLocks } from "quorate/distributed-lock";
      import { createMemoryStore } from "quorate/distributed-lock/memory";
      const pool = new pg.Pool({ host: "127.0.0.1", port: ${port}, user: "postgres" });
      const locks = createLocks(createMemoryStore());
      await reprice(locks, pool, "tea", async (cents) => {
        await locks.mutex("prices/tea").forceRelease();
        await reprice(locks, pool, "tea", async (newer) => newer + 20);
        return cents + 1;
      }).catch((error) => console.log(error.message));
      await locks.stop();
      await pool.end();`;
    expect(await outputOf(program, {})).toEqual(["tea has a newer lock holder"]);
    expect(await runAsAdmin(port, "SELECT cents FROM prices")).toEqual([{ cents: 120 }]);
  });
});
