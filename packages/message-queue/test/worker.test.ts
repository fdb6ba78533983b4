import { describe, expect, it } from "vitest";
import { describeFailure } from "../src/client/job-failure.ts";
import { MAX_ABANDONED_HANDLERS } from "../src/client/job-runner.ts";
import { QueueClient } from "../src/client/queue-client.ts";
import { upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const untilAborted = (signal) =>
  new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));

/** Replaces the worker's process whenever a job has cut it off, which looks like a crash. */
async function restartAfterCrashes({ clock, connect }, options, handle, seconds) {
  let app;
  for (let second = 0; second < seconds; second++) {
    if (!app || app.isCutOff) {
      if (app) QueueClient.linkOf(app.client).close();
      app = await connect();
      app.work(options, handle).done.catch(() => {});
    }
    await clock.advance(1_000);
  }
}

function crash(app) {
  app.isCutOff = true;
  return never();
}

describe("a job that kills its process", () => {
  it.each([1, 3])("is the only dead letter, with %i attempts", async (attempts) => {
    const world = await virtualQueue({ partitions: 3 });
    for (const partition of upTo(3)) await world.publish(upTo(3), { partition });
    await world.publish(["fatal"], { partition: 1 });
    const fatalRuns = [];
    const handle = async ({ value, attempt, interruptions }, app) => {
      app.running = (app.running ?? 0) + 1;
      await world.sleep(value === "fatal" ? 10 : 30);
      if (value === "fatal") {
        fatalRuns.push({ attempt, interruptions, running: app.running });
        await crash(app);
      }
      app.running--;
    };
    await restartAfterCrashes(world, { concurrency: 20, attempts }, handle, 4 * attempts + 12);
    expect(fatalRuns).toEqual([
      { attempt: 1, interruptions: 0, running: 10 },
      { attempt: 1, interruptions: 1, running: 10 },
      ...upTo(Math.max(1, attempts - 1)).map((at) => ({
        attempt: 1,
        interruptions: at + 2,
        running: 1,
      })),
    ]);
    expect(await world.deadLetters()).toMatchObject([{ value: "fatal" }]);
    expect(await world.lag()).toBe(0);
  });

  it("is identified although a hung job was interrupted with it", async () => {
    const world = await virtualQueue();
    await world.publish(["hung", "fatal", "healthy"]);
    const handle = async ({ value }, app) => {
      await world.sleep(value === "fatal" ? 10 : 30);
      if (value !== "healthy") await (value === "fatal" ? crash(app) : never());
    };
    await restartAfterCrashes(world, { concurrency: 5, attempts: 1 }, handle, 120);
    expect(await world.deadLetters()).toMatchObject([{ value: "fatal" }]);
    expect(await world.lag()).toBe(1);
  });

  it("is identified among many slow jobs, which all finish", async () => {
    const world = await virtualQueue();
    await world.publish(upTo(60));
    const handle = async ({ value }, app) => {
      await world.sleep(value === 30 ? 100 : 500);
      if (value === 30) await crash(app);
    };
    await restartAfterCrashes(world, { concurrency: 60, attempts: 1 }, handle, 60);
    expect([await world.deadLetters(), await world.lag()]).toMatchObject([[{ value: 30 }], 0]);
  });

  it.each([100, 1_500])(
    "takes no job of %i ms from another worker of its process along",
    async (ms) => {
      const world = await virtualQueue();
      const { clock, connect, run, queue, sleep } = world;
      await run(queue.createTopic("reports"));
      await run(queue.topic("reports").publish({ value: "healthy" }));
      await world.publish(["fatal"]);
      let app;
      for (const _ of upTo(60)) {
        if (!app || app.isCutOff) {
          if (app) QueueClient.linkOf(app.client).close();
          // Starting after the sessions have expired makes both jobs run together.
          await clock.advance(3_000);
          app = await connect();
          const options = { ...app.defaults, attempts: 2 };
          app.work(options, (_job, own) => sleep(50).then(() => crash(own))).done.catch(() => {});
          app.client
            .topic("reports")
            .work(options, () => sleep(ms))
            .done.catch(() => {});
        }
        await clock.advance(1_000);
      }
      expect([await world.deadLetters(), await world.lag()]).toMatchObject([
        [{ value: "fatal" }],
        0,
      ]);
      expect((await run(queue.topics())).map(({ name }) => name)).not.toContain("reports.dead");
    },
  );
});

it.each([2, 5])(
  "after two crashes that no job caused, a worker with %i attempts soon fills its slots",
  async (attempts) => {
    const world = await virtualQueue();
    const { clock, connect, publish, sleep, lag } = world;
    await publish(upTo(100));
    const options = { concurrency: 100, attempts };
    for (const _ of upTo(2)) {
      const app = await connect();
      app.work(options, () => crash(app)).done.catch(() => {});
      await clock.advance(100);
      QueueClient.linkOf(app.client).close();
      await clock.advance(3_000);
    }
    await publish(["new"]);
    (await connect()).work(options, () => sleep(1_000));
    await clock.advance(10_000);
    expect(await lag()).toBe(0);
  },
);

describe("a backlog with many jobs that kill their process", () => {
  it("loses no other job to the dead letters, even with one attempt", async () => {
    const world = await virtualQueue();
    const isFatal = (value) => value % 9 === 4;
    await world.publish(upTo(40));
    const handle = async ({ value }, app) => {
      await world.sleep(isFatal(value) ? 10 : 300);
      if (isFatal(value)) await crash(app);
    };
    await restartAfterCrashes(world, { concurrency: 8, attempts: 1 }, handle, 90);
    const dead = (await world.deadLetters()).map(({ value }) => value);
    expect([dead.toSorted((a, b) => a - b), await world.lag()]).toEqual([
      upTo(40).filter(isFatal),
      0,
    ]);
  });
});

describe("a worker that cannot reach the queue", () => {
  it("aborts its job before another worker starts it, although its calls hang", async () => {
    const { clock, connect, publish } = await virtualQueue();
    await publish([1]);
    const events = [];
    const handle = ({ signal }) => {
      events.push("start");
      signal.addEventListener("abort", () => events.push("abort"));
      return never();
    };
    const app = await connect();
    app.work({}, handle);
    await clock.advance(100);
    (await connect()).work({}, handle);
    app.transport.request = never;
    await clock.advance(5_000);
    expect(events).toEqual(["start", "abort", "start"]);
  });

  it("warns that it cannot join, and joins when it can", async () => {
    const { clock, connect, publish, lag } = await virtualQueue();
    await publish([1]);
    const app = Object.assign(await connect(), { isCutOff: true });
    app.work({ sessionTimeoutMs: 2_000 }, () => {});
    await clock.advance(10_000);
    expect(app.warnings).toEqual([expect.stringMatching(/cannot join yet.*cut off/)]);
    app.isCutOff = false;
    await clock.advance(1_000);
    expect(await lag()).toBe(0);
  });

  it.each([
    [1_000, 5_500],
    [undefined, 12_500],
  ])(
    "with stopTimeoutMs %s, stops within %i ms and warns of the success that it could not commit",
    async (stopTimeoutMs, withinMs) => {
      const { clock, connect, publish } = await virtualQueue();
      await publish([1]);
      const app = await connect();
      const options = { sessionTimeoutMs: 60_000, stopTimeoutMs };
      const worker = app.work(options, () => void (app.isCutOff = true));
      await clock.advance(2_000);
      let isStopped = false;
      void worker.stop().then(() => (isStopped = true));
      await clock.advance(withinMs);
      expect(isStopped).toBe(true);
      expect(app.warnings).toEqual([expect.stringContaining("1 of its jobs")]);
    },
  );
});

describe("a worker whose handlers block the event loop", () => {
  it("lets a stop in between them, and gives the other jobs back", async () => {
    const { clock, connect, publish, run, lag } = await virtualQueue();
    await publish(upTo(10));
    const now = clock.now.bind(clock);
    const runs = [];
    const worker = (await connect()).work({ concurrency: 10, graceMs: 1_000 }, ({ value }) => {
      runs.push(value);
      clock.now = () => now() + 100 * runs.length;
      if (value === 2) clock.setTimer(0, () => void worker.stop());
    });
    await run(worker.done);
    expect([runs, await lag()]).toEqual([[0, 1, 2], 7]);
  });
});

describe("a worker that loses its membership", () => {
  it("warns, rejoins, and reports a job's success", async () => {
    const { clock, connect, publish, sleep, lag, deadLetters } = await virtualQueue();
    const app = await connect();
    const runs = [];
    app.work({ attempts: 1 }, async ({ value }) => {
      runs.push(value);
      if (value !== "blocking") return;
      app.isCutOff = true;
      await sleep(5_000);
      app.isCutOff = false;
    });
    await publish(["blocking", "next"]);
    await clock.advance(8_000);
    expect([runs, await lag(), await deadLetters()]).toEqual([["blocking", "next"], 0, []]);
    expect(app.warnings).toEqual([expect.stringContaining("lost its jobs and will rejoin")]);
  });

  it("finishes a job that now belongs to another worker", async () => {
    const { clock, connect, publish, sleep, lag } = await virtualQueue();
    await publish([1]);
    (await connect()).work({}, async (_, app) => {
      app.isCutOff = true;
      await sleep(5_000);
      app.isCutOff = false;
    });
    await clock.advance(500);
    (await connect()).work({}, never);
    await clock.advance(7_000);
    expect(await lag()).toBe(0);
  });

  it("warns and rejoins as a subscriber too", async () => {
    const { clock, connect, publish, run } = await virtualQueue();
    const app = await connect();
    const next = app.client.topic("t").subscribe(app.defaults).next();
    await clock.advance(500);
    app.isCutOff = true;
    await clock.advance(5_000);
    app.isCutOff = false;
    await publish([1]);
    expect((await run(next)).value.messages).toMatchObject([{ value: 1 }]);
    expect(app.warnings).toEqual([expect.stringContaining("lost its partitions")]);
  });
});

describe("a hung job", () => {
  it("times out, which aborts its signal, uses an attempt and frees its slot", async () => {
    const { clock, connect, publish, lag, deadLetters } = await virtualQueue();
    await publish(["hung", "quick"]);
    const jobs = [];
    (await connect()).work({ timeoutMs: 100, attempts: 2, backoffMs: 10 }, (job) => {
      jobs.push(job);
      return job.value === "hung" ? never() : undefined;
    });
    await clock.advance(1_000);
    expect(jobs.map(({ value, attempt, signal }) => [value, attempt, signal.reason?.name])).toEqual(
      [
        ["hung", 1, "TimeoutError"],
        ["quick", 1, undefined],
        ["hung", 2, "TimeoutError"],
      ],
    );
    const headers = { "quorate-error": "TimeoutError: the job timed out after 100 ms" };
    expect([await lag(), await deadLetters()]).toMatchObject([0, [{ value: "hung", headers }]]);
  });

  it("keeps its slot once the limit of abandoned handlers is reached", async () => {
    const { clock, connect, publish } = await virtualQueue();
    await publish(upTo(MAX_ABANDONED_HANDLERS + 200));
    const app = await connect();
    const finishers = [];
    const options = { concurrency: 100, timeoutMs: 10, backoffMs: 60_000 };
    app.work(options, () => new Promise((resolve) => finishers.push(resolve)));
    await clock.advance(1_000);
    expect(finishers).toHaveLength(MAX_ABANDONED_HANDLERS + 100);
    expect(QueueClient.linkOf(app.client).explain()).toEqual([expect.stringContaining("1100")]);
    finishers[0]();
    await clock.advance(1_000);
    expect(finishers).toHaveLength(MAX_ABANDONED_HANDLERS + 101);
  });
});

describe("stop", () => {
  it("starts no job, aborts after the grace period, and leaves at the deadline", async () => {
    const { clock, connect, publish, sleep, run, queue } = await virtualQueue();
    await publish(["quick", "cooperative", "hung", "unstarted"]);
    const events = [];
    const warnings = [];
    const onWarning = ({ message }) => warnings.push(message);
    const options = {
      concurrency: 3,
      attempts: 1,
      graceMs: 1_000,
      stopTimeoutMs: 3_000,
      onWarning,
    };
    const worker = (await connect()).work(options, async ({ value, signal }) => {
      if (value === "hung") await never();
      await (value === "cooperative" ? untilAborted(signal) : sleep(600)).finally(() =>
        events.push([value, signal.aborted]),
      );
    });
    await clock.advance(100);
    await run(worker.stop());
    expect(events).toEqual([
      ["quick", false],
      ["cooperative", true],
    ]);
    expect(warnings).toEqual([
      expect.stringMatching(/\(2\).*graceMs, which is 1000/),
      expect.stringContaining("stopTimeoutMs"),
    ]);
    expect(await run(queue.groups())).toMatchObject([{ members: 0, lag: 3 }]);

    const runs = [];
    (await connect()).work(options, (job) => runs.push(job));
    await clock.advance(500);
    expect(runs).toMatchObject(upTo(3).map(() => ({ attempt: 1, interruptions: 0 })));
  });

  it.each([{}, { timeoutMs: 60_000 }])(
    "leaves the signals of finished jobs alone, with %j",
    async (options) => {
      const { clock, connect, publish, run } = await virtualQueue();
      await publish(upTo(3));
      const signals = [];
      const worker = (await connect()).work(options, (job) => signals.push({ ...job }.signal));
      await clock.advance(100);
      await run(worker.stop());
      expect([new Set(signals).size, signals.some(({ aborted }) => aborted)]).toEqual([3, false]);
    },
  );

  it("aborts the signal of a job that has a timeout", async () => {
    const { clock, connect, publish, run } = await virtualQueue();
    await publish([1]);
    const app = await connect();
    const worker = app.work({ graceMs: 0, timeoutMs: 60_000, attempts: 1 }, (job) =>
      untilAborted(job.signal),
    );
    await clock.advance(100);
    await run(worker.stop());
    expect(app.warnings).toEqual([]);
  });
});

describe("a failure", () => {
  const cyclic = new Error("outer", { cause: new TypeError("inner") });
  cyclic.cause.cause = cyclic;
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const unreadable = {
    get toString() {
      throw new Error("getter");
    },
  };

  it.each([
    ["a string", "text", "text"],
    ["undefined", undefined, "undefined"],
    ["a symbol", Symbol("s"), "Symbol(s)"],
    ["an object", { code: 42 }, "{ code: 42 }"],
    ["an object without a prototype", Object.assign(Object.create(null), { a: 1 }), "{ a: 1 }"],
    ["a throwing getter", unreadable, "[Getter]"],
    ["a revoked proxy", proxy, "Revoked"],
    ["an AggregateError", new AggregateError([new Error("a"), "b"]), "Error: a; caused by b"],
    ["a cycle of causes", cyclic, "Error: outer; caused by TypeError: inner"],
  ])("is described if it is %s", (_, thrown, expected) => {
    expect(describeFailure(thrown)).toContain(expected);
  });

  it("does not stop the worker, even if onWarning throws", async () => {
    const { clock, connect, publish, deadLetters } = await virtualQueue();
    const thrown = [undefined, Object.create(null), proxy, new Error("x".repeat(100_000))];
    await publish(upTo(4));
    const onWarning = ({ cause }) => {
      if (cause === undefined) throw new Error("expected by this test");
    };
    (await connect()).work({ attempts: 1, onWarning }, ({ value }) => {
      throw thrown[value];
    });
    await clock.advance(500);
    const letters = await deadLetters();
    expect(letters.map(({ value }) => value)).toEqual(upTo(4));
    expect(letters[3].headers["quorate-error"]).toHaveLength(4_096);
    expect(letters[3].headers["quorate-error-stack"]).toHaveLength(8_192);
  });

  it("is reported in every attempt, with the thrown value as the cause", async () => {
    const { clock, connect, publish } = await virtualQueue();
    await publish([1]);
    const [error, warnings] = [new ReferenceError("typo"), []];
    const onWarning = ({ message, cause }) => warnings.push([message, cause]);
    (await connect()).work({ attempts: 3, backoffMs: 10, onWarning }, () => Promise.reject(error));
    await clock.advance(500);
    expect(warnings).toEqual(
      [1, 2, 3].map((attempt) => [
        expect.stringMatching(`t/0/0 .*attempt ${attempt}.*typo`),
        error,
      ]),
    );
  });

  it("replaces the headers of an earlier failure", async () => {
    const { clock, connect, publish, deadLetters } = await virtualQueue();
    await publish([1], { headers: { "quorate-error-stack": "old", own: "kept" } });
    (await connect()).work({ attempts: 1 }, () => Promise.reject("new"));
    await clock.advance(500);
    expect((await deadLetters())[0].headers).toEqual({
      own: "kept",
      "quorate-origin": "t/0/0",
      "quorate-group": "g",
      "quorate-attempts": "1",
      "quorate-error": "new",
    });
  });
});

describe("work", () => {
  it.each([
    [{ timeoutMs: "3000" }, "timeoutMs"],
    [{ timeoutMs: 0 }, "timeoutMs"],
    [{ graceMs: Number.NaN }, "graceMs"],
    [{ graceMs: 2, stopTimeoutMs: 1 }, "stopTimeoutMs"],
    [{ onWarning: true }, "onWarning"],
    [{ group: undefined, grup: "g" }, "unknown option"],
    [{ group: "__quorate_dead_letters" }, "reserved"],
  ])("rejects %j", async (options, message) => {
    const app = await (await virtualQueue()).connect();
    expect(() => app.work(options, () => {})).toThrow(message);
  });

  it("reads a recreated topic from its start, even with from: latest", async () => {
    const { clock, connect, publish, queue, run } = await virtualQueue();
    await publish(["old"]);
    const values = [];
    (await connect()).work({ from: "latest" }, ({ value }) => values.push(value));
    await clock.advance(100);
    await run(queue.deleteTopic("t"));
    await run(queue.createTopic("t"));
    await publish(["new"]);
    await clock.advance(2_000);
    expect(values).toEqual(["new"]);
  });

  it("skips a dead letter that was retried for another group", async () => {
    const { clock, connect, publish, queue, run, lag } = await virtualQueue();
    await publish([1]);
    const runs = [];
    const app = await connect();
    app.work({}, () => runs.push("g"));
    app.work({ group: "failing", attempts: 1 }, () => {
      runs.push("failing");
      throw new Error("failed");
    });
    await clock.advance(500);
    runs.length = 0;
    await run(queue.topic("t").deadLetters().retry("all"));
    await clock.advance(500);
    expect([runs, await lag()]).toEqual([["failing"], 0]);
  });

  it("starts delayed jobs in the order of their due times, and none early", async () => {
    const { clock, connect, publish } = await virtualQueue();
    const delays = upTo(40).map((at) => 1_000 + ((at * 17) % 40) * 50);
    const startMs = clock.now();
    for (const delayMs of delays) await publish([delayMs], { delayMs });
    const runs = [];
    (await connect()).work({}, ({ value }) => runs.push([value, clock.now() - startMs >= value]));
    await clock.advance(4_000);
    expect(runs).toEqual(delays.toSorted((a, b) => a - b).map((delayMs) => [delayMs, true]));
  });

  it("takes over more delayed jobs than one round handles", async () => {
    const { clock, connect, publish, run, lag } = await virtualQueue();
    await publish(upTo(12_000), { delayMs: 5_000 });
    const first = (await connect()).work({}, never);
    await clock.advance(1_000);
    await run(first.stop());
    const app = await connect();
    const values = [];
    app.work({ concurrency: 1_000 }, ({ value }) => values.push(value));
    await clock.advance(10_000);
    expect([values.length, new Set(values).size, await lag()]).toEqual([12_000, 12_000, 0]);
  });
});

describe.each(["work", "subscribe"])("an idle member that uses %s", (method) => {
  async function follow(app, values) {
    if (method === "work") return app.work({}, ({ value }) => values.push(value));
    for await (const { messages } of app.client.topic("t").subscribe(app.defaults))
      values.push(...messages.map(({ value }) => value));
  }

  it("sends as many calls and bytes with 200 partitions as with 2", async () => {
    const traffic = [];
    for (const partitions of [2, 200]) {
      const { clock, connect, publish } = await virtualQueue({ partitions });
      const app = await connect();
      const values = [];
      void follow(app, values);
      await clock.advance(3_000);
      app.calls.length = 0;
      await clock.advance(8_000);
      traffic.push([app.calls.length, app.calls.reduce((sum, { bytes }) => sum + bytes, 0)]);
      await publish(["new"], { partition: partitions - 1 });
      await clock.advance(50);
      expect(values).toEqual(["new"]);
    }
    expect(traffic[1][0]).toBe(traffic[0][0]);
    expect(traffic[1][1]).toBeLessThan(traffic[0][1] * 1.1);
  });

  it("gets a new message at once from a leader that does not support watching", async () => {
    const { clock, connect, publish } = await virtualQueue({ partitions: 3 });
    const app = await connect();
    app.rewrite = ({ watch: _watch, assigned: _assigned, ...argument }) => argument;
    const values = [];
    void follow(app, values);
    await clock.advance(3_000);
    await publish(["new"], { partition: 2 });
    await clock.advance(50);
    expect(values).toEqual(["new"]);
    expect(app.calls.length).toBeLessThan(30);
  });
});
