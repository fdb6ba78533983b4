import { type Envelope, ScriptedCluster } from "@quorate/test-kit/explorer";
import type { LogCore } from "../src/log/core/log-core.ts";
import type { LogCoreOptions } from "../src/log/core/log-core-options.ts";
import type { Message as LogMessage } from "../src/log/core/message.ts";
import { exploredLog } from "./explored-log.ts";
import type { LogDisk } from "./log-disk.ts";

export type LogEnvelope = Envelope<LogMessage>;

/** The explorer's cluster with the log's types. The first `initial` nodes are the initial voters. */
export class LogCoreCluster extends ScriptedCluster<LogMessage, LogCore, LogDisk> {
  constructor(size: number, options: Partial<LogCoreOptions> = {}, seed = "test", initial = size) {
    super(exploredLog, size, options, seed, initial);
  }

  acceptor(id: string): LogCore["server"]["acceptor"] {
    return this.core(id).server.acceptor;
  }
}
