import { EventEmitter, once } from "node:events";
import { LocalLog } from "@quorate/replication";
import { setLogger, systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type Transport, TransportError } from "@quorate/transport";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  clusterJob,
  type JobPlan,
  JournalMachine,
  type Master,
  type MasterOptions,
  ReplicatedJournal,
  startMaster,
  startWorker,
  type Worker,
} from "../../src/cluster/index.ts";
import type { RunTask } from "../../src/cluster/run-task.ts";
import { encode } from "../../src/cluster/json-bytes.ts";
import { SEGMENTS_HEADER } from "../../src/cluster/message-rules.ts";
import {
  type JobStep,
  nodeOf,
  SEGMENTS,
  type SegmentsHeader,
  type SegmentsRequest,
  SYNC,
  type SyncResponse,
} from "../../src/cluster/protocol.ts";
import { encodeWithLength, StreamReader } from "../../src/cluster/stream-reader.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { attemptName } from "../../src/tracker/index.ts";
import { report } from "../tracker/tracked.ts";
import { ToyOutput, toyPlan, toyTasks } from "./toy-job.ts";

const NUMBERS = [[12, 5, 7], [], [3, 8, 1, 12], [40, 6]];
const SORTED = ["6 8 12 12 40", "1 3 5 7"];

const parse = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes));

/** Masters and workers on one memory network, which are stopped on disposal. */
class Machines {
  readonly log = new LocalLog(new JournalMachine());
  readonly output = new ToyOutput();
  readonly #network = createMemoryNetwork();
  readonly #stops: (() => Promise<void>)[] = [];

  async transport(name: string): Promise<Transport> {
    const transport = this.#network.transport(name);
    await transport.start();
    this.#stops.push(() => transport.stop());
    return transport;
  }

  async master(
    name: string,
    plan: JobPlan,
    options: Partial<MasterOptions> = {},
    journal = new ReplicatedJournal(this.log, "job", systemClock),
  ): Promise<Master> {
    const transport = await this.transport(name);
    const master = await startMaster(
      { job: "job", plan: () => plan, heartbeatMs: 5, ...options },
      { transport, journal, output: this.output },
    );
    this.#stops.unshift(() => master.stop());
    return master;
  }

  async worker(
    name: string,
    runTask: RunTask = toyTasks(this.output),
    wrap = (transport: Transport) => transport,
  ): Promise<Worker> {
    const transport = wrap(await this.transport(name));
    const disk = new MemoryDisk();
    const masters = ["m1", "m2"];
    const worker = await startWorker(
      { masters, directory: "/w", slots: 2, heartbeatMs: 5 },
      { transport, runTask, disk },
    );
    this.#stops.unshift(() => worker.stop());
    return worker;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const stop of this.#stops) await stop();
  }
}

async function withMachines(use: (machines: Machines) => Promise<void>): Promise<void> {
  const machines = new Machines();
  try {
    await use(machines);
  } finally {
    await machines[Symbol.asyncDispose]();
  }
}

describe("a job on a cluster", () => {
  test("section 3.1: maps, shuffles, reduces, and counts each task once", () =>
    withMachines(async (machines) => {
      const master = await machines.master("m1", toyPlan(NUMBERS, 2));
      await Promise.all(["w1", "w2", "w3"].map((name) => machines.worker(name)));
      const { counters, maps, reduces } = await master.result;
      expect(machines.output.parts).toEqual(SORTED);
      expect(counters).toEqual({ maps: 4, reduces: 2 });
      expect([maps.completed, reduces.completed]).toEqual([4, 2]);
      expect(machines.output.log.toSorted()).toEqual(["reduce-0-0", "reduce-1-0"]);
    }));

  test("one worker is enough, and it may start before the master", () =>
    withMachines(async (machines) => {
      await machines.worker("w1");
      const master = await machines.master("m2", toyPlan(NUMBERS, 2));
      await master.result;
      expect(machines.output.parts).toEqual(SORTED);
    }));

  test("an attempt does not run twice if a stale master of another job interrupts its worker", () =>
    withMachines(async (machines) => {
      const started: string[] = [];
      let staleReply: SyncResponse | undefined;
      const task = toyTasks(machines.output, (name) => {
        if (started.length === 0) {
          staleReply = { kind: "join", job: "earlier-job", step: 0, epoch: 1 };
        }
        started.push(name);
      });
      const master = await machines.master("m1", toyPlan(NUMBERS, 2));
      await machines.worker("w1", task, (transport) => {
        const request = transport.request.bind(transport);
        transport.request = async (...call) => {
          const reply = staleReply;
          staleReply = undefined;
          return reply ? encode(reply) : request(...call);
        };
        return transport;
      });
      await master.result;
      expect(started).toEqual([...new Set(started)]);
      expect(machines.output.parts).toEqual(SORTED);
    }));

  test("a journal that outlasts the workers' timeouts gets each report once, before its response", () =>
    withMachines(async (machines) => {
      const journal = new ReplicatedJournal(machines.log, "job", systemClock);
      const append = journal.append.bind(journal);
      const syncs = new EventEmitter().setMaxListeners(0);
      const durable: string[] = [];
      const early: string[] = [];
      journal.append = async (record) => {
        const { worker, attempt } = parse(record);
        await append(record);
        for (let count = 0; count < 12; count++) await once(syncs, "failed");
        if (!worker || !attempt) return;
        expect(durable).not.toContain(attemptName(attempt));
        durable.push(attemptName(attempt));
      };
      const task = toyTasks(machines.output, (name) => {
        if (name === "map-0-0") throw new Error("a transient failure");
      });
      for (const name of ["w1", "w2"]) {
        await machines.worker(name, task, (transport) => {
          const request = transport.request.bind(transport);
          transport.request = async (to, protocol, bytes, options) => {
            const response = await request(to, protocol, bytes, options).catch((error) => {
              syncs.emit("failed");
              throw error;
            });
            const ended = parse(response).kind === "work" ? parse(bytes).ended : [];
            const names = ended.map(({ attempt }) => attemptName(attempt));
            early.push(...names.filter((each) => !durable.includes(each)));
            return response;
          };
          return transport;
        });
      }
      // A backup could end after the job, when nothing is journaled any more.
      const options = { tracker: { speculation: false } };
      const master = await machines.master("m1", toyPlan(NUMBERS, 2), options, journal);
      await master.result;
      expect(machines.output.parts).toEqual(SORTED);
      expect(early).toEqual([]);
    }));

  test("a report left from an earlier run with the same job ID does not hide the real one", () =>
    withMachines(async (machines) => {
      const reducing = Promise.withResolvers<void>();
      const masterStopped = Promise.withResolvers<void>();
      const worker = await machines.worker("w1", async (task, environment) => {
        const result = await toyTasks(machines.output)(task, environment);
        if (task.work.kind === "map") return result;
        reducing.resolve();
        return masterStopped.promise.then(() => result);
      });
      const first = await machines.master("m1", toyPlan(NUMBERS, 2));
      await reducing.promise;
      masterStopped.resolve(await first.stop());
      await expect.poll(() => worker.metrics().runningAttempts).toBe(0);
      const journal = new ReplicatedJournal(machines.log, "another", systemClock);
      const second = await machines.master("m2", toyPlan(NUMBERS, 2), {}, journal);
      await second.result;
      expect(machines.output.parts).toEqual(SORTED);
    }));

  test("a task that throws is retried, and fails the job after maxAttempts", () =>
    withMachines(async (machines) => {
      const tries: string[] = [];
      const task = toyTasks(machines.output, (name) => {
        tries.push(name);
        if (name.startsWith("map-2")) throw new Error("a broken split");
      });
      const master = await machines.master("m1", toyPlan(NUMBERS, 2), {
        tracker: { maxAttempts: 3 },
      });
      await Promise.all([machines.worker("w1", task), machines.worker("w2", task)]);
      await expect(master.result).rejects.toMatchObject({
        code: "task-failed",
        message: "map task 2 failed 3 times: a broken split",
      });
      expect(tries.filter((name) => name.startsWith("map-2"))).toHaveLength(3);
      expect(machines.output.log).toEqual(["abort"]);
    }));

  test("a job's failure is logged although nobody awaits its result, but a stop is not", () =>
    withMachines(async (machines) => {
      const logger = {
        info: vi.fn<() => void>(),
        warn: vi.fn<() => void>(),
        error: vi.fn<() => void>(),
      };
      setLogger(logger);
      onTestFinished(() => setLogger(undefined));
      await (await machines.master("m1", toyPlan(NUMBERS, 2))).stop();
      await machines.master("m2", toyPlan(NUMBERS, 2), { tracker: { maxAttempts: 1 } });
      const logged = new Promise((resolve) => logger.error.mockImplementation(resolve));
      await machines.worker("w1", () => Promise.reject(new Error("a broken split")));
      expect(await logged).toMatchObject({
        code: "QUORATE_MAPREDUCE_FAILED",
        err: { code: "task-failed" },
      });
      expect(logger.error).toHaveBeenCalledOnce();
    }));

  test("section 3.3: a restarted master resumes the job, and no task runs twice", () =>
    withMachines(async (machines) => {
      let reached = (): void => {};
      const isHalfWay = new Promise<void>((resolve) => (reached = resolve));
      let release = (): void => {};
      const isReleased = new Promise<void>((resolve) => (release = resolve));
      const names: string[] = [];
      const task = toyTasks(machines.output, async (name) => {
        names.push(name);
        if (!name.startsWith("reduce-1")) return;
        reached();
        await isReleased;
      });
      const first = await machines.master("m1", toyPlan(NUMBERS, 2));
      await Promise.all([machines.worker("w1", task), machines.worker("w2", task)]);
      await isHalfWay;
      await first.stop();
      await expect(first.result).rejects.toMatchObject({ code: "aborted" });
      const plan = toyPlan([[1]], 7); // The journaled plan is used instead.
      const second = await machines.master("m2", plan);
      release();
      const { counters } = await second.result;
      expect(machines.output.parts).toEqual(SORTED);
      expect(counters).toEqual({ maps: 4, reduces: 2 });
      expect(names.toSorted()).toEqual([
        "map-0-0",
        "map-1-0",
        "map-2-0",
        "map-3-0",
        "reduce-0-0",
        "reduce-1-0",
      ]);
    }));

  test("the older of two concurrent masters stops", () =>
    withMachines(async (machines) => {
      const first = await machines.master("m1", toyPlan(NUMBERS, 2));
      const second = await machines.master("m2", toyPlan(NUMBERS, 2));
      await machines.worker("w1");
      await expect(first.result).rejects.toMatchObject({ code: "journal-failed" });
      await second.result;
      expect(machines.output.log.toSorted()).toEqual(["reduce-0-0", "reduce-1-0"]);
    }));

  test("a new master returns the result of a finished job", () =>
    withMachines(async (machines) => {
      const first = await machines.master("m1", toyPlan(NUMBERS, 2));
      await machines.worker("w1");
      const totals = await first.result;
      await first.stop();
      const second = await machines.master("m2", toyPlan([], 1));
      expect(await second.result).toEqual(totals);
    }));

  test("an aborted job stays aborted for the next master", () =>
    withMachines(async (machines) => {
      const first = await machines.master("m1", toyPlan(NUMBERS, 2));
      first.abort("not wanted any more");
      await expect(first.result).rejects.toMatchObject({ code: "aborted" });
      const second = await machines.master("m2", toyPlan(NUMBERS, 2));
      await expect(second.result).rejects.toThrow("not wanted any more");
    }));

  test("a job finishes through heartbeats if the master cannot send to its workers", () =>
    withMachines(async (machines) => {
      const transport = await machines.transport("m1");
      const journal = new ReplicatedJournal(machines.log, "job", systemClock);
      const { output } = machines;
      const master = await startMaster(
        { job: "job", plan: () => toyPlan(NUMBERS, 2) },
        { transport: withoutSend(transport), journal, output },
      );
      await machines.worker("w1");
      await master.result;
      expect(output.parts).toEqual(SORTED);
      await master.stop();
    }));

  test("a transport allows only one master at a time", () =>
    withMachines(async (machines) => {
      const transport = await machines.transport("m1");
      const { output, log } = machines;
      const start = (name: string): Promise<Master> =>
        startMaster(
          { job: name, plan: () => toyPlan(NUMBERS, 2) },
          { transport, journal: new ReplicatedJournal(log, name, systemClock), output },
        );
      const master = await start("one");
      await expect(start("two")).rejects.toMatchObject({ code: "already-handled" });
      await master.stop();
    }));

  test("section 3.1: a worker serves map output only for its current job and step", () =>
    withMachines(async (machines) => {
      let reached = (): void => {};
      const hasMapped = new Promise<void>((resolve) => (reached = resolve));
      let release = (): void => {};
      const isReleased = new Promise<void>((resolve) => (release = resolve));
      const task = toyTasks(machines.output, (name) => {
        if (!name.startsWith("reduce")) return;
        reached();
        return isReleased;
      });
      const master = await machines.master("m1", toyPlan(NUMBERS, 2));
      const { id } = await machines.worker("w1", task);
      await hasMapped;
      const other = await machines.transport("w2");
      const asked = [
        { job: "job", step: 0 },
        { job: "an earlier one", step: 0 },
        { job: "job", step: 1 },
      ];
      const gives = await Promise.all(asked.map((of) => givesFirstMap(other, id, of)));
      release();
      await master.result;
      expect(gives).toEqual([true, false, false]);
    }));

  test("a stopped worker's tasks are reassigned without waiting for deadAfterMs", () =>
    withMachines(async (machines) => {
      let reached = (): void => {};
      const isReached = new Promise<void>((resolve) => (reached = resolve));
      let release = (): void => {};
      const isReleased = new Promise<void>((resolve) => (release = resolve));
      const waiting = toyTasks(machines.output, () => {
        reached();
        return isReleased;
      });
      const plan = toyPlan(NUMBERS, 2);
      const deadAfterMs = 1_000_000;
      const tracker = { speculation: false } as const;
      const master = await machines.master("m1", plan, { deadAfterMs, tracker });
      const stopped = await machines.worker("w1", waiting);
      await isReached;
      const stopping = stopped.stop();
      release();
      await stopping;
      await machines.worker("w2");
      await master.result;
      expect(machines.output.parts).toEqual(SORTED);
    }));

  test("stopped workers do not count toward maxLostWorkers, also for the next master", () =>
    withMachines(async (machines) => {
      const plan = toyPlan(NUMBERS, 2);
      const options = { tracker: { maxLostWorkers: 1 } };
      const first = await machines.master("m1", plan, options);
      for (const name of ["w1", "w2", "w3"]) {
        const { runTask, started } = untilAborted();
        const worker = await machines.worker(name, runTask);
        await started;
        await worker.stop();
      }
      await first.stop();
      const second = await machines.master("m2", plan, options);
      await machines.worker("w4");
      await second.result;
      expect(machines.output.parts).toEqual(SORTED);
    }));

  test.each(["m1", "m2"])(
    "a stopping worker of %s serves map output until a master knows, and tries each master",
    (name) =>
      withMachines(async (machines) => {
        const master = await machines.master(name, toyPlan([[1]], 1));
        const reducer = await machines.transport("reducer");
        const { runTask, started } = untilAborted();
        const maps = toyTasks(machines.output);
        const leaves: [master: string, isServing: boolean][] = [];
        const worker: Worker = await machines.worker(
          "w1",
          (task, environment) => (task.work.kind === "map" ? maps : runTask)(task, environment),
          (transport) => {
            const request = transport.request.bind(transport);
            transport.request = async (to, protocol, bytes, options) => {
              if (!parse(bytes).leaves) return request(to, protocol, bytes, options);
              leaves.push([to, await givesFirstMap(reducer, worker.id, { job: "job", step: 0 })]);
              if (to === name) throw new TransportError("unreachable", "it was replaced");
              return request(name, protocol, bytes);
            };
            return transport;
          },
        );
        await started;
        await worker.stop();
        expect(Object.fromEntries(leaves)).toEqual({ m1: true, m2: true });
        expect(master.state.workers).toEqual([]);
      }),
  );

  test("a stopping worker does not wait for one silent master before it notifies the next", () =>
    withMachines(async (machines) => {
      await machines.master("m1", toyPlan([[1]], 1));
      const { runTask, started } = untilAborted();
      const timeouts: (() => void)[] = [];
      const worker = await machines.worker("w1", runTask, (transport) => {
        const request = transport.request.bind(transport);
        transport.request = (to, protocol, bytes, options) =>
          parse(bytes).leaves
            ? new Promise((_, reject) => {
                timeouts.push(() => reject(new TransportError("timeout", "it is silent")));
                if (timeouts.length === 2) for (const timeOut of timeouts) timeOut();
              })
            : request(to, protocol, bytes, options);
        return transport;
      });
      await started;
      await worker.stop();
      expect(timeouts).toHaveLength(2);
    }));

  test("another job's journal is rejected", () =>
    withMachines(async (machines) => {
      await machines.master("m1", toyPlan(NUMBERS, 2));
      const other = machines.master("m2", toyPlan(NUMBERS, 2), { job: "other" });
      await expect(other).rejects.toMatchObject({ code: "invalid-job" });
    }));

  test("a job without workers fails when withoutWorkersMs have passed", () =>
    withMachines(async (machines) => {
      const clock = new VirtualClock();
      const master = await startMaster(
        { job: "job", plan: () => toyPlan(NUMBERS, 2), withoutWorkersMs: 5_000 },
        {
          transport: await machines.transport("m1"),
          journal: new ReplicatedJournal(machines.log, "job", clock),
          output: machines.output,
          clock,
        },
      );
      await clock.advance(6_000);
      await expect(master.result).rejects.toMatchObject({ code: "worker-lost" });
      await master.stop();
    }));

  test("an out-of-range option throws invalid-job", () =>
    withMachines(async (machines) => {
      const invalid = { code: "invalid-job" };
      const plan = toyPlan(NUMBERS, 2);
      await expect(machines.master("m1", plan, { heartbeatMs: 0 })).rejects.toMatchObject(invalid);
      const tracker = { maxAttempts: 0 };
      await expect(machines.master("m2", plan, { tracker })).rejects.toMatchObject(invalid);
      const transport = await machines.transport("w1");
      const runTask = toyTasks(machines.output);
      const worker = startWorker({ masters: [], directory: "/w" }, { transport, runTask });
      await expect(worker).rejects.toMatchObject(invalid);
    }));
});

describe("invalid input to a cluster", () => {
  test.each([
    [{ heartbeatMs: "100" }, 'heartbeatMs must be a finite number greater than 0, not "100"'],
    [{ job: undefined }, "job must be a non-empty string"],
    [{ tracker: { speculation: { minMs: 1 } } }, "speculation must be"],
    [{ plan: () => ({ splits: [] }) }, "the result of plan(0) must be a JobPlan"],
  ])("startMaster rejects %o", (options, message) =>
    withMachines(async (machines) => {
      const master = machines.master("m1", toyPlan(NUMBERS, 2), options as never);
      await expect(master).rejects.toThrow(message);
    }),
  );

  test("clusterJob rejects a job object and a missing job ID", () => {
    const options = { job: "job", slots: 1, output: "out" };
    expect(() => clusterJob({} as never, options)).toThrow("module must be the path or URL");
    expect(() => clusterJob("job.js", { slots: 1, output: "out" } as never)).toThrow("job must be");
  });

  test("a malformed sync request gets an error and does not affect the job", () =>
    withMachines(async (machines) => {
      const master = await machines.master("m1", toyPlan(NUMBERS, 2));
      const transport = await machines.transport("w2");
      const sync = { worker: "w2#1", host: "", slots: 1, job: "job", step: 0, epoch: 1, holds: [] };
      await expect(transport.request("m1", SYNC, encode(sync))).rejects.toThrow("sync request");
      expect(master.state.workers).toEqual([]);
    }));

  test("an unknown journal record is reported instead of skipped", () =>
    withMachines(async (machines) => {
      const journal = new ReplicatedJournal(machines.log, "job");
      await journal.open();
      await journal.append(encode({ job: "job", plan: toyPlan(NUMBERS, 2) }));
      await journal.append(encode({ kind: "unknown" }));
      const master = machines.master("m1", toyPlan(NUMBERS, 2));
      await expect(master).rejects.toThrow("record 1 of the journal is invalid");
    }));

  test("a malformed journal command does not stop the state machine", () => {
    const [result] = new JournalMachine().apply([{ index: 1, command: Uint8Array.of(1) }]);
    expect(result).toEqual(encode({ kind: "invalid" }));
  });

  test.each<[string, RunTask]>([
    ["throws a TypeError", () => Promise.reject(new TypeError("x is not a function"))],
    ["returns no report", async () => ({}) as never],
  ])("a task that %s is not retried", (_, task) =>
    withMachines(async (machines) => {
      const runTask = vi.fn<RunTask>(task);
      const master = await machines.master("m1", toyPlan([[1]], 1));
      await machines.worker("w1", runTask);
      await expect(master.result).rejects.toThrow(/x is not a function|the result of runTask/);
      expect(runTask).toHaveBeenCalledOnce();
    }),
  );
});

describe("bad records on a cluster", () => {
  /** Map-only tasks that each skip one record. */
  function skipping(output: ToyOutput): RunTask {
    return async ({ spec, work }) => {
      output.written.set(`map-${work.task}-${work.attempt}`, "");
      const badRecords = [{ file: String(spec), offset: 0, error: "bad" }];
      return { report: { ...report({}), skipped: 1, badRecords } };
    };
  }

  test("the limit applies to the sum of a map-only job's tasks", () =>
    withMachines(async (machines) => {
      const master = await machines.master("m1", { ...toyPlan([[], []], 0), maxBadRecords: 1 });
      await machines.worker("w1", skipping(machines.output));
      await expect(master.result).rejects.toMatchObject({ code: "bad-record" });
    }));

  test("the limit applies although a clean task is reported in the same sync", () =>
    withMachines(async (machines) => {
      const master = await machines.master("m1", { ...toyPlan([[], []], 0), maxBadRecords: 0 });
      await machines.worker("w1", async (task, environment) => {
        const result = await skipping(machines.output)(task, environment);
        return task.work.task === 0 ? result : { report: report({}) };
      });
      await expect(master.result).rejects.toMatchObject({ code: "bad-record" });
    }));

  test.each([true, false])("all steps are counted and listed, with warnings: %s", (warns) =>
    withMachines(async (machines) => {
      const { output, log } = machines;
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const finish = vi.spyOn(output, "finish");
      const chain = { ...toyPlan([[]], 0), steps: 2, warnsOfBadRecords: warns };
      await machines.worker("w1", skipping(output));
      // The second master recovers the records from the journal.
      for (const name of ["m1", "m2"]) {
        const transport = await machines.transport(name);
        const master = await startMaster(
          { job: "job", plan: (step) => ({ ...chain, spec: step }) },
          { transport, journal: new ReplicatedJournal(log, "job"), output: () => output },
        );
        expect(await master.result).toMatchObject({ badRecords: 2 });
        expect(finish.mock.lastCall).toMatchObject([1, [{ file: "0" }, { file: "1" }]]);
        await master.stop();
      }
      expect(warn).toHaveBeenCalledTimes(warns ? 2 : 0);
    }),
  );
});

describe("stopping a worker", () => {
  test("deletes attempt directories and no other files", () =>
    withMachines(async (machines) => {
      const disk = new MemoryDisk();
      for (const directory of ["/w", "/w/map-0-0", "/w/photos"]) disk.makeDirectory(directory);
      const transport = await machines.transport("w1");
      const runTask = toyTasks(machines.output);
      const worker = await startWorker(
        { masters: ["m1"], directory: "/w" },
        { transport, runTask, disk },
      );
      await worker[Symbol.asyncDispose]();
      expect(disk.list("/w")).toEqual(["photos"]);
    }));

  test("does not wait indefinitely for a task that ignores its signal", () =>
    withMachines(async (machines) => {
      const master = await machines.master("m1", toyPlan([[1]], 1));
      const clock = new VirtualClock();
      const transport = await machines.transport("w1");
      let onStarted = (): void => {};
      const started = new Promise<void>((resolve) => (onStarted = resolve));
      const runTask: RunTask = () => new Promise(() => onStarted());
      const worker = await startWorker(
        { masters: ["m1"], directory: "/w" },
        { transport, runTask, clock, disk: new MemoryDisk() },
      );
      await started;
      const stopping = worker.stop();
      await clock.advance(10_000);
      await stopping;
      expect(master.state.workers).toEqual([]);
    }));
});

/** Returns a task that runs until it is aborted. */
function untilAborted(): { runTask: RunTask; started: Promise<void> } {
  let onStarted = (): void => {};
  const started = new Promise<void>((resolve) => (onStarted = resolve));
  const runTask: RunTask = (_, { signal }) =>
    new Promise((_resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason));
      onStarted();
    });
  return { runTask, started };
}

/** Whether the worker serves the output of `map-0-0`. */
async function givesFirstMap(transport: Transport, worker: string, of: JobStep): Promise<boolean> {
  const stream = await transport.openStream(nodeOf(worker), SEGMENTS);
  const maps = [{ kind: "map", task: 0, attempt: 0 }] as const;
  const request: SegmentsRequest = { ...of, worker, partition: 0, maps };
  await stream.write(encodeWithLength(request));
  await stream.end();
  const header = await new StreamReader(stream, systemClock, 10_000).readValue(
    10_000,
    SEGMENTS_HEADER,
  );
  stream.reset("done");
  return (header as SegmentsHeader).segments !== undefined;
}

/** Like a TCP transport that has no address for a disconnected peer. */
function withoutSend(transport: Transport): Transport {
  return {
    nodeId: transport.nodeId,
    maxMessageBytes: transport.maxMessageBytes,
    send: (to) => {
      throw new TransportError("unknown-peer", `the address of ${to} is unknown`);
    },
    request: (...call) => transport.request(...call),
    openStream: (...call) => transport.openStream(...call),
    onMessage: (...call) => transport.onMessage(...call),
    onRequest: (...call) => transport.onRequest(...call),
    onStream: (...call) => transport.onStream(...call),
    onPeer: (listener) => transport.onPeer(listener),
    start: () => transport.start(),
    stop: () => transport.stop(),
  };
}
