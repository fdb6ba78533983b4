import { stripVTControlCharacters } from "node:util";
import { VirtualClock } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { sampleOf } from "../src/gateway/administration/health-sample.ts";
import { PageStates } from "../src/gateway/administration/page-state.ts";
import { healthLine } from "../src/gateway/commands/health-line.ts";
import { AlertRules } from "../src/gateway/core/alert-rules.ts";
import { diagnose } from "../src/gateway/core/diagnosis.ts";
import { EventLog } from "../src/gateway/event-log.ts";
import { healthRules } from "../src/gateway/health-rules.ts";

const OLD = ["n1", "n2", "n3"];
const NEW = ["n2", "n3", "n4"];
const REPLACING = { joins: "n4", leaves: "n1", what: "n4 is replacing n1", steps: [] };
const JOINING = { joins: "n4", what: "n4 is joining", steps: [] };

/** A node that is up, with a replica of the store `a` and of the coordination store. */
function up(
  id,
  { voters = OLD, coordination = voters, leader = "n2", explain = [], ...more } = {},
) {
  const logOf = (all) => ({
    nodeId: id,
    role: id === leader ? "leader" : "follower",
    leader: leader || undefined,
    voters: all,
    isVoter: all.includes(id),
    term: 2,
    lastIndex: 20_000,
    appliedIndex: all.includes(id) ? 20_000 : 0,
    ...more,
  });
  const shards = [{ name: "a", log: logOf(voters) }];
  const otherParts = [{ name: "coordination", log: logOf(coordination) }];
  const partsWithoutVote = [...shards, ...otherParts]
    .filter(({ log }) => !log.isVoter)
    .map(({ name }) => name);
  return {
    id,
    state: "up",
    restarts: 0,
    report: { shards, otherParts, partsWithoutVote, explain },
  };
}
const down = (id, more = {}) => ({ id, state: "down", restarts: 0, ...more });
const awaited = down("n4", { isAwaited: true });

function statusOf(nodes, more = {}) {
  const leader = nodes.find(({ report }) => report?.shards[0]?.log.role === "leader")?.id;
  const shards = [{ name: "a", leader, commitIndex: 20_000 }];
  return { nodes, shards, services: [], backgroundProcesses: [], ...more };
}

/** Returns the alerts after each status has lasted a minute. */
function alertsOf(...statuses) {
  const rules = new AlertRules(healthRules());
  for (let second = 0; second < 60 * statuses.length; second += 2) {
    const sample = sampleOf(statuses[Math.floor(second / 60)]);
    rules.look(sample, { nowMs: second * 1_000, time: "" });
  }
  return rules.firing;
}

/** Returns the summary that the dashboard receives. As in a gateway, the processes come separately. */
async function pageOf({ backgroundProcesses, ...status }, alerts) {
  const clock = new VirtualClock();
  const sources = {
    status: async () => status,
    backgroundProcesses: () => backgroundProcesses,
    processes: () => [...status.nodes, ...status.services, ...backgroundProcesses],
    alerts: () => alerts,
    outages: () => [],
    locks: async () => [],
    own: async () => ({}),
    notice: () => undefined,
    startedMs: () => -Infinity,
    config: { seen: undefined },
    traffic: { after: () => [] },
    events: new EventLog(clock),
    writes: "writes",
    clock,
  };
  return (await new PageStates(sources).current({ event: 0, second: 0 })).health;
}

async function viewsOf(...statuses) {
  const status = statuses.at(-1);
  const alerts = alertsOf(...statuses);
  const { level, headline, explanation } = await pageOf(status, alerts);
  return {
    line: stripVTControlCharacters(healthLine(status, alerts)),
    page: `${level}: ${headline}. ${explanation}`,
    alerts: alerts.map(({ rule, subject }) => `${rule} ${subject}`).toSorted(),
  };
}

describe("a membership change", () => {
  const leaderless = { leader: "" };
  it.each([
    {
      when: "the new machine is awaited",
      status: statusOf([...OLD.map((id) => up(id)), awaited], { change: JOINING }),
      line: /^Healthy: n4 is joining as requested/,
      page: /^good: All is well: n4 is joining.* 2 of 3 nodes/,
      alerts: [],
    },
    {
      when: "the new node catches up, and the others report that",
      status: statusOf(
        [...OLD, "n4"].map((id) => up(id, { explain: ["a: n4 is behind", "n4 is being dialed"] })),
        { change: JOINING },
      ),
      line: /^Healthy: /,
      page: /^good: /,
      alerts: [],
    },
    {
      when: "the new node has started and died",
      status: statusOf([...OLD.map((id) => up(id)), down("n4")], { change: JOINING }),
      line: /^Degraded: n4 is down, but writes continue. If n4 does not restart, start it \(/,
      page: /^warning: n4 is down.* 3 of 3 nodes/,
      alerts: ["down n4"],
    },
    {
      when: "a lost machine's replacement is awaited",
      status: statusOf([down("n1"), up("n2"), up("n3"), awaited], { change: REPLACING }),
      line: /^Degraded: n1 is down, but writes continue. n4 is replacing n1, and has yet to start/,
      page: /^warning: n1 is down: writes continue. 2 of 3 nodes.* n4 is replacing n1/,
      alerts: ["down n1"],
    },
    {
      when: "an election takes place meanwhile",
      status: statusOf([down("n1"), up("n2", leaderless), up("n3", leaderless), awaited], {
        change: REPLACING,
      }),
      line: /^Unhealthy: no node leads a and coordination/,
      page: /^warning: a and coordination are electing/,
      alerts: ["down n1", "no-leader a", "no-leader coordination"],
    },
    {
      when: "a second member fails meanwhile",
      status: statusOf([down("n1"), down("n2"), up("n3", leaderless), up("n4", leaderless)], {
        change: REPLACING,
      }),
      line: /^Unhealthy: n1 and n2 are down, so no majority/,
      page: /^bad: n1 and n2 are down: no writes.* Only 1 of 3/,
      alerts: ["down n1", "down n2", "no-leader a", "no-leader coordination"],
    },
    {
      when: "the lost machine still votes in one log",
      status: statusOf(
        [down("n1"), ...NEW.map((id) => up(id, { voters: NEW, coordination: OLD }))],
        {
          change: REPLACING,
        },
      ),
      line: /^Degraded: n1 is down.* n4 is replacing n1: wait/,
      page: /^warning: .* 2 of 3 nodes are a majority.* another failure would stop/,
      alerts: ["down n1"],
    },
    {
      when: "the leaving node has given up its votes and stopped",
      status: statusOf([down("n1"), ...NEW.map((id) => up(id, { voters: NEW }))], {
        change: REPLACING,
      }),
      line: /^Healthy: n4 is replacing n1/,
      page: /^good: /,
      alerts: [],
    },
    {
      when: "a restarted gateway has never seen the new node, which votes already",
      status: statusOf([up("n2", { voters: NEW }), up("n3", { voters: NEW }), awaited], {
        change: JOINING,
      }),
      line: /^Degraded: n4 is down/,
      page: /^warning: n4 is down/,
      alerts: ["down n4"],
    },
  ])("is diagnosed alike in all views when $when", async ({ status, line, page, alerts }) => {
    expect(await viewsOf(status)).toEqual({
      line: expect.stringMatching(line),
      page: expect.stringMatching(page),
      alerts,
    });
  });
});

it("gives no advice for a replaced node while its alert resolves", () => {
  const status = statusOf(NEW.map((id) => up(id, { voters: NEW })));
  const lineFor = (subject) => healthLine(status, [{ rule: "down", subject, text: "it is down" }]);
  expect(lineFor("n1")).toContain("Healthy");
  expect(lineFor("n2")).toContain("Degraded: it is down");
});

describe("a majority", () => {
  it("is lost exactly if no voter knows a leader and at most half of the voters can vote", async () => {
    const state = fc.constantFrom("voting", "opening", "down", "emptied", "outsider", "awaited");
    await fc.assert(
      fc.property(
        fc.array(state, { minLength: 1, maxLength: 7 }),
        fc.boolean(),
        (states, isLed) => {
          fc.pre(states.includes("voting"));
          const having = (...wanted) =>
            states.flatMap((each, at) => (wanted.includes(each) ? [`n${at}`] : []));
          const voters = having("voting", "opening", "down", "emptied");
          const nodes = states.map((each, at) => {
            const id = `n${at}`;
            if (each === "down" || each === "awaited")
              return down(id, { isAwaited: each !== "down" });
            if (each === "opening") return { ...up(id), report: { shards: [], explain: [] } };
            if (each === "voting") return up(id, { voters, leader: isLed ? voters[0] : "" });
            // These know outdated voters and an outdated leader, possibly in a later term.
            return up(id, { voters: ["gone", id], isVoter: false, leader: "gone", term: 3 });
          });
          const lost = diagnose(statusOf(nodes)).problems.find(
            ({ kind }) => kind === "no-majority",
          );
          const isLost = !isLed && 2 * having("voting", "opening").length <= voters.length;
          expect(lost?.subjects).toEqual(isLost ? having("down", "emptied") : undefined);
        },
      ),
    );
  });

  it.each([
    ["term", { term: 1, lastIndex: 30_000 }],
    ["log", { lastIndex: 10 }],
  ])("is counted over the voters of the replica with the latest %s", (_, outdated) => {
    const nodes = [down("n1"), up("n2", { leader: "", ...outdated }), down("n3")];
    const status = statusOf([...nodes, up("n4", { voters: NEW, leader: "" })]);
    expect(diagnose(status).votes).toMatchObject({ voters: NEW, missing: ["n3"] });
  });

  it("is not denied by a gateway that reaches only the leader, and doubted if it reaches none", async () => {
    expect(await viewsOf(statusOf([down("n1"), up("n2"), down("n3")]))).toMatchObject({
      line: expect.stringMatching(/^Degraded: n1 and n3 are down, but writes continue/),
      page: expect.stringContaining("This gateway reaches no majority"),
    });
    expect((await viewsOf(statusOf([...OLD.map((id) => down(id)), awaited]))).line).toMatch(
      /^Unhealthy: n1, n2 and n3 are down, so no majority.* check this gateway's network/,
    );
  });
});

describe.each([
  ["services", "healthy", "unregistered", [{ id: "other", state: "healthy", restarts: 0 }]],
  ["backgroundProcesses", "up", "down", []],
])("among the %s, a restart", (kind, running, stopped, others) => {
  const having = (fields) =>
    statusOf(
      OLD.map((id) => up(id)),
      { [kind]: [{ id: "p", state: running, restarts: 0, ...fields }, ...others] },
    );

  it("on request is no failure, however often it happens", async () => {
    const restarting = { state: stopped, restarts: 10, requestedRestarts: 10, isRestarting: true };
    expect(await viewsOf(having({}), having(restarting))).toEqual({
      line: expect.stringMatching(/^Healthy: p is restarting as requested/),
      page: expect.stringMatching(/^good: All is well: p is restarting/),
      alerts: [],
    });
  });

  it("after a crash counts, also between deployments", async () => {
    const before = having({ restarts: 5, requestedRestarts: 5 });
    const after = having({ state: stopped, restarts: 10, requestedRestarts: 7 });
    expect(await viewsOf(before, after)).toEqual({
      line: expect.stringMatching(/^Degraded: p is out of service/),
      page: expect.stringMatching(/^warning: p is (out of the rotation|down)/),
      alerts: ["down p", "keeps-dying p"],
    });
  });
});

it("the dashboard is well exactly if the status is healthy", async () => {
  const wiped = up("n3", { isVoter: false });
  const full = { shards: [{ name: "a", leader: "n2", size: { isFull: true } }] };
  const rest = [up("n1"), up("n2")];
  expect((await viewsOf(statusOf([...rest, wiped]))).page).toMatch(
    /^warning: n3 has no vote.*repair/,
  );
  expect((await viewsOf(statusOf([...rest, up("n3")], full))).page).toMatch(/^bad: a is full/);
});

describe("the alerts for jobs", () => {
  const having = (...backlog) => {
    const nodes = OLD.map((id) => up(id));
    const idle = {
      topic: "mail",
      group: "send",
      waiting: 0,
      oldestWaitingSeconds: 0,
      deadLetters: 0,
    };
    nodes[1].report.otherParts[0].backlog = backlog.map((jobs) => ({ ...idle, ...jobs }));
    return statusOf(nodes);
  };
  const uncounted = statusOf(OLD.map((id) => up(id)));
  const old = (waiting) => ({ waiting, oldestWaitingSeconds: 300 });

  it.each([
    ["a dead letter", [having({ deadLetters: 1 })], ["dead-letters mail"]],
    ["one, during an election", [having({ deadLetters: 1 }), uncounted], ["dead-letters mail"]],
    ["one that was retried", [having({ deadLetters: 1 }), having({})], []],
    ["a backlog that stays", [having(old(5)), having(old(5))], ["stalled send in mail"]],
    ["a backlog that grows", [having({}), having(old(9))], ["stalled send in mail"]],
    ["a backlog that shrinks", [having(old(9)), having(old(8))], []],
    ["a young backlog", [having({ waiting: 9, oldestWaitingSeconds: 299 })], []],
    [
      "one stalled group beside one that progresses",
      [having(old(9), { group: "log", ...old(3) }), having(old(8), { group: "log", ...old(3) })],
      ["stalled log in mail"],
    ],
  ])("judge %s", async (_, statuses, expected) => {
    expect((await viewsOf(...statuses)).alerts).toEqual(expected);
  });

  it("name the command", async () => {
    expect(await viewsOf(having({ deadLetters: 2 }))).toMatchObject({
      line: expect.stringMatching(
        /^Healthy: .* mail has 2 dead letters. Run "jobs dead list mail"/,
      ),
      page: expect.stringMatching(/^warning: .* mail has 2 dead letters/),
    });
  });

  it("follow their thresholds, and are on by default", () => {
    const sample = sampleOf(having({ deadLetters: 2, ...old(1) }));
    const found = (limits) =>
      healthRules(limits).flatMap(({ name, find }) =>
        find(sample, () => sample)?.size ? name : [],
      );
    expect(found({ deadLetters: 2, stalledSeconds: 300 })).toEqual(["dead-letters", "stalled"]);
    expect(found({ deadLetters: 3, stalledSeconds: 301 })).toEqual([]);
    expect(found({ deadLetters: Infinity, stalledSeconds: Infinity })).toEqual([]);
    expect(found({})).toEqual(["dead-letters", "stalled"]);
  });
});
