import type { Consensus } from "@quorate/replication/member";
import type { RunWithin } from "@quorate/replication/replicate/internal";
import { type Clock, pause } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";

interface Blockable {
  readonly clock: Clock;
  readonly consensus: Consensus;
  /** For an action to call. The node then behaves as if the action had taken this long. */
  readonly block: (durationMs: number) => void;
  /** Cuts a `block` short at the limit. The action's code still runs to its end. */
  readonly runWithin: RunWithin;
  /** The time until the running action is interrupted. */
  readonly leftMs: () => number;
}

/** No virtual time passes in an action, so the node's clock jumps, and the node waits for it. */
export function blockable<Instance>(
  { world, nodes }: SwarmContext<Instance>,
  name: string,
  clock: Clock,
  consensus: Consensus,
): Blockable {
  const host = nodes.find((node) => node.name === name)!;
  let untilMs = -Infinity;
  const now = (): number => Math.max(clock.now(), untilMs);
  const createNode: Consensus["createNode"] = (options, dependencies) => {
    const node = consensus.createNode(options, dependencies);
    const propose = node.propose.bind(node);
    node.propose = (...given) =>
      clock.now() < untilMs
        ? pause(clock, untilMs - clock.now()).then(() => propose(...given))
        : propose(...given);
    return node;
  };
  let limitEndMs = Infinity;
  const runWithin: RunWithin = (limitMs, work) => {
    limitEndMs = now() + limitMs;
    try {
      work();
      return untilMs === limitEndMs ? "busy" : undefined;
    } finally {
      limitEndMs = Infinity;
    }
  };
  const block = (durationMs: number): void => {
    const endMs = (untilMs = Math.min(now() + durationMs, limitEndMs));
    host.pause();
    world.clock.setTimer(endMs - clock.now(), () => untilMs === endMs && host.resume());
  };
  return {
    clock: {
      now,
      wallTime: () => clock.wallTime(),
      setTimer: (delayMs, fire) => clock.setTimer(delayMs + now() - clock.now(), fire),
    },
    consensus: { ...consensus, createNode },
    block,
    runWithin,
    leftMs: () => limitEndMs - now(),
  };
}
