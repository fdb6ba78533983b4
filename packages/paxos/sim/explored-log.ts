import type { Entry, LogPosition } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import {
  type ExploredAlgorithm,
  type ExploredDisk,
  nodeNames,
  type Setup,
  TIMING,
} from "@quorate/test-kit/explorer";
import { reborn } from "../src/index.ts";
import { roundOf } from "../src/log/core/message.ts";
import { LogCore, type LogCoreOptions, type LogMessage } from "../src/log/index.ts";
import { LOG_CORE_DEFAULTS, LogDisk } from "../test/log-core-cluster.ts";
import { type LogFact, LogProof } from "./log-proof.ts";
import { LogWitness } from "./log-witness.ts";

/** Describes Multi-Paxos to the explorer. */
export const exploredLog: ExploredAlgorithm<LogFact> = {
  createDisk: (id, setup) => new ExploredLogDisk(id, setup),
  createWitness: (_id, report) => new LogWitness(report),
  createProof: ({ voters, batchEntries }) => new LogProof(nodeNames(voters), batchEntries),
  // The round of a pre-vote request is only a question.
  termOf: (message: LogMessage) => (message.type === "canvass" ? 0 : (roundOf(message) ?? 0)),
};

class ExploredLogDisk extends LogDisk implements ExploredDisk {
  readonly #options: LogCoreOptions;

  constructor(id: string, { nodes, voters, batchEntries }: Setup) {
    const birth = nodeNames(nodes).indexOf(id) + 1;
    super({ node: id, birth, incarnation: birth, votes: birth <= voters });
    this.#options = {
      ...LOG_CORE_DEFAULTS,
      ...TIMING,
      id,
      voters: nodeNames(voters),
      window: batchEntries,
      maxAppendBytes: 12 * batchEntries,
    };
  }

  start(random: Random): LogCore {
    this.identity = reborn(this.identity);
    return new LogCore(this.#options, this.identity, this.recovered(), random);
  }

  storeSnapshot(last: LogPosition): void {
    this.snapshot = last;
  }

  contradicts(slot: number, { term, kind }: Entry): boolean {
    const hasConfiguration = this.configurations.some(({ index }) => index === slot);
    if (kind === "configuration" && !hasConfiguration) return true;
    return (this.accepted.get(slot)?.entry.term ?? term) !== term;
  }
}
