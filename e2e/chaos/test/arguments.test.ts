import { UsageError } from "@quorate/command-line";
import { describe, expect, it } from "vitest";
import { FAULTS, parseCommand } from "../src/arguments.ts";

describe("the command line of pnpm chaos", () => {
  it("defaults to one minute of all faults on three nodes, with a fresh seed", () => {
    expect(parseCommand([], 900)).toEqual({
      minutes: 1,
      nodes: 3,
      consensus: "raft",
      engine: "memory",
      workloads: ["kv"],
      faults: [...FAULTS],
      seed: 900,
      history: undefined,
      json: false,
    });
  });

  it("parses every option, ignoring the -- that pnpm forwards", () => {
    const line = ["--", "--minutes", "0.5", "--faults", "kill,pause,kill", "--seed", "7"];
    const more = ["--history", "h.jsonl", "--json", "--nodes", "5", "--consensus", "paxos"];
    const last = ["--workload", "lock,kv,live,lock", "--engine", "lmdb"];
    expect(parseCommand([...line, ...more, ...last], 900)).toEqual({
      minutes: 0.5,
      nodes: 5,
      consensus: "paxos",
      engine: "lmdb",
      workloads: ["lock", "kv", "live"],
      faults: ["kill", "pause"],
      seed: 7,
      history: "h.jsonl",
      json: true,
    });
  });

  it.each([
    [["--minutes", "0"], "--minutes must be above 0 and at most 60, not 0"],
    [["--minutes", "soon"], "--minutes must be above 0 and at most 60, not soon"],
    [["--minutes", "61"], "at most 60"],
    [["--nodes", "4"], "--nodes must be 3 or 5, not 4"],
    [["--engine", "tape"], "--engine must be memory or lmdb, not tape"],
    [["--consensus", "zab"], "--consensus must be raft or paxos, not zab"],
    [["--faults", "kill,gremlins"], 'unknown value "gremlins"; valid values are kill, pause'],
    [
      ["--workload", "kv,mail"],
      '--workload: unknown value "mail"; valid values are kv, lock, live',
    ],
    [["--faults", ""], 'unknown value ""'],
    [["--seed", "-1"], "--seed"],
    [["--seed", "0.5"], "--seed must be a non-negative integer"],
    [["--seed"], "--seed"],
    [["--nonsense"], "nonsense"],
    [["kill"], "kill"],
  ])("rejects %j and names the invalid argument", (args, message) => {
    expect(() => parseCommand(args, 900)).toThrow(UsageError);
    expect(() => parseCommand(args, 900)).toThrow(message);
  });
});
