/** Serves `quorate-replicate` on a node's own port. */
import type { Clock, FileSystem } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { TransportStream } from "@quorate/transport";
import { ChunkSource } from "../../chunk-source.ts";
import type { RunningMember } from "../../member/member.ts";
import { describeMissingRole } from "../../member/roles.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { Replicated } from "../api/replicated.ts";
import type { HistoryReader } from "../archive/history-reader.ts";
import { replayTo } from "../archive/replay.ts";
import type { StoredHistory } from "../archive/stored-history.ts";
import { verifyBackup } from "../backups/backup-file.ts";
import { StagedFile } from "../backups/staged-file.ts";
import { positionOf } from "../entries/position.ts";
import { NO_HISTORY } from "../protocol/client-protocol.ts";
import type { Reads } from "../readiness/reads.ts";
import type { Replica } from "../replica/replica.ts";
import { valueAt } from "../state/value-at.ts";
import { listTimers, selectTimers } from "../timers/timer-control.ts";
import { goBack, type GoBackParts } from "../transfer/go-back.ts";
import type { StateSync } from "../transfer/state-sync.ts";
import { reportCluster } from "./cluster-report.ts";
import { reportHistory, reportStateAt, targetOf } from "./past-states.ts";
import { preview } from "./preview.ts";
import {
  type ArgumentsOf,
  callOperation,
  checkRequest,
  MAX_REQUEST_BYTES,
  type NodeReport,
  OPERATOR_PROTOCOL,
  OperatorError,
  type OperationName,
  readHeader,
  type ResultOf,
  writeHeader,
} from "./protocol.ts";

interface Parts extends GoBackParts {
  readonly node: Pick<
    Replicated<unknown, unknown>,
    | "status"
    | "health"
    | "explain"
    | "timers"
    | "promote"
    | "transferLeadership"
    | "backup"
    | "restore"
  >;
  readonly member: RunningMember<Replica>;
  readonly stored: StoredHistory | undefined;
  readonly reads: Reads;
  readonly sync: StateSync;
  readonly directory: string;
  readonly fileSystem: FileSystem;
}

/** The stream of one request. */
interface Exchange {
  /** The bytes that follow the request. */
  readonly upload: AsyncIterable<Uint8Array>;
  /** Responds, and sends a file after the response. */
  readonly sendFile: (chunks: AsyncIterable<Uint8Array>, bytes: number) => Promise<void>;
}

/** A handler returns undefined if it has responded with `sendFile`. */
type Handlers = {
  [Name in OperationName]: (
    args: ArgumentsOf<Name>,
    exchange: Exchange,
  ) => Promise<ResultOf<Name> | undefined>;
};

/** A member that has not sent its report in this time is shown as down. */
const REPORT_TIMEOUT_MS = 2_000;
/** A stream is reset if the operator's side neither sends nor reads for this long. */
const IDLE_MS = 60_000;
/** Entries of each collection in the arguments of a timer. */
const TIMER_ARGUMENT_LIMIT = 10;
/** The list of timers ends once its JSON has this many characters. */
const MAX_TIMER_CHARACTERS = 4_000_000;

export function serveOperators(parts: Parts): void {
  const { member, clock } = parts;
  const handlers = createHandlers(parts);
  member.transport.onStream(OPERATOR_PROTOCOL, async (from, stream) => {
    const isAllowed = member.roles.of(from) !== "client";
    const limited = withIdleLimit(stream, clock);
    const source = new ChunkSource(limited);
    let hasResponded = false;
    const sendFile: Exchange["sendFile"] = async (chunks, bytes) => {
      hasResponded = true;
      await writeHeader(limited, { result: { bytes } });
      for await (const chunk of chunks) await limited.write(chunk);
    };
    let response: object;
    try {
      if (!isAllowed) throw new OperatorError("forbidden", describeMissingRole("operator"));
      const [name, args] = checkRequest(await readHeader(source, MAX_REQUEST_BYTES));
      response = {
        result: await handlers[name](args as never, { upload: source.rest(), sendFile }),
      };
    } catch (error) {
      if (hasResponded) throw error;
      response = {
        code: (Object(error) as { code?: unknown }).code ?? "failed",
        message: messageOf(error),
      };
    }
    if (!hasResponded) await writeHeader(limited, response);
    await stream.end();
  });
}

function createHandlers(parts: Parts): Handlers {
  const { node, member, readiness, reads, sync, fileSystem, clock, timeoutMs } = parts;
  const replica = member.log.machine;
  const read = <Result>(use: () => Result): Promise<Result> =>
    readiness.acceptRead(() => reads.stored(use));
  let isTransferring = false;
  const withStagedFile = async (use: (file: StagedFile) => Promise<void>): Promise<void> => {
    if (isTransferring)
      throw new OperatorError(
        "overloaded",
        `${member.address} is already sending or receiving a backup`,
      );
    isTransferring = true;
    try {
      await use(new StagedFile(fileSystem, parts.directory, "operator"));
    } finally {
      isTransferring = false;
    }
  };
  let isReplaying = false;
  /** A replay needs the memory of another state, so there is one at a time. */
  const withHistory = async <Result>(
    use: (reader: HistoryReader) => Promise<Result>,
  ): Promise<Result> => {
    if (!parts.stored) throw new ReplicationError("invalid-option", NO_HISTORY);
    await read(() => {});
    if (isReplaying)
      throw new OperatorError("overloaded", `${member.address} is already reading its history`);
    isReplaying = true;
    try {
      return await use(await parts.stored.open());
    } finally {
      isReplaying = false;
    }
  };
  return {
    report: async () => reportNode(parts),
    status: () =>
      reportCluster(member.address, reportNode(parts), (address) => queryReport(parts, address)),
    get: ({ path, limit }) =>
      read(() => {
        const found = valueAt(replica.state, path);
        if ("missing" in found) throw new OperatorError("not-found", found.missing);
        return { index: replica.index, version: replica.version, ...preview(found.value, limit) };
      }),
    getAt: (args) => withHistory((reader) => reportStateAt(reader, args, clock)),
    history: (args) => withHistory((reader) => reportHistory(reader, args, clock)),
    restoreAt: ({ moment, path }) =>
      withHistory(async (reader) => {
        const { result, place } = await replayTo(reader, targetOf(reader, moment), clock);
        const replaced = await readiness.accept(() => goBack(parts, result, place, path));
        return {
          restored: positionOf(place, reader.store),
          replaced: positionOf(replaced, reader.store),
        };
      }),
    async remove({ address, force }) {
      await readiness.accept(() => member.removeWithoutStopping(address, { force }));
      return {};
    },
    async promote({ address }) {
      await node.promote(address);
      return {};
    },
    async transfer({ address }) {
      const former = node.status().leader;
      await node.transferLeadership(address);
      if (address !== undefined) return { leader: address };
      const isKnown = (): boolean => ![former, undefined].includes(node.status().leader);
      await readiness.until(isKnown, clock.now() + REPORT_TIMEOUT_MS);
      return { leader: isKnown() ? node.status().leader : undefined };
    },
    timers: (args) => read(() => reportTimers(replica, args)),
    timer: async ({ change, name }) => ({ wasFound: await node.timers[change](name) }),
    failedTimers: async ({ change, prefix }) => ({
      names: await node.timers[`${change}All`]({ prefix }),
    }),
    async backup(_, { sendFile }) {
      const create = (path: string): Promise<void> =>
        node.backup(path).then(() => verifyBackup(fileSystem, path));
      await withStagedFile((file) => file.send(create, sendFile));
      return undefined;
    },
    async restore(_, { upload }) {
      sync.requireUnused();
      await withStagedFile((file) =>
        file.receive("the file", upload, (path) => node.restore(path)),
      );
      return {};
    },
    async startEmpty() {
      await readiness.accept(() => sync.startEmpty(clock.now() + timeoutMs));
      return {};
    },
  };
}

function reportNode({ node, member, program }: Parts): NodeReport {
  const { term, commitIndex, appliedIndex } = member.log.status();
  const { isCaughtUp } = node.health();
  const codeVersion = program.version;
  return {
    ...node.status(),
    term,
    commitIndex,
    appliedIndex,
    codeVersion,
    isCaughtUp,
    problems: node.explain(),
  };
}

async function queryReport(
  { member, clock }: Parts,
  address: string,
): Promise<NodeReport | string> {
  const timeout = new AbortController();
  const timer = clock.setTimer(REPORT_TIMEOUT_MS, () => timeout.abort());
  try {
    return await callOperation(member.transport, address, "report", {}, { signal: timeout.signal });
  } catch (error) {
    const reason = timeout.signal.aborted
      ? ` within ${REPORT_TIMEOUT_MS} ms`
      : `: ${messageOf(error)}`;
    return `no response to ${member.address}${reason}`;
  } finally {
    timer.cancel();
  }
}

function reportTimers(
  replica: Replica,
  { limit, ...filter }: ArgumentsOf<"timers">,
): ResultOf<"timers"> {
  const selected = selectTimers(replica.timers.all(), filter);
  const timers: ResultOf<"timers">["timers"][number][] = [];
  let characters = 0;
  for (const timer of selected) {
    if (timers.length === limit || characters > MAX_TIMER_CHARACTERS) break;
    const [info] = listTimers([{ ...timer, args: [] }]);
    const shown = { ...info!, args: preview(timer.args, TIMER_ARGUMENT_LIMIT).value };
    characters += JSON.stringify(shown).length;
    timers.push(shown);
  }
  return { total: selected.length, timers };
}

/** Keeps a suspended command from blocking the transfers of other operators forever. */
function withIdleLimit(stream: TransportStream, clock: Clock): TransportStream {
  const limit = <Result>(waiting: Promise<Result>): Promise<Result> => {
    const timer = clock.setTimer(IDLE_MS, () => stream.reset(`no progress for ${IDLE_MS} ms`));
    return waiting.finally(() => timer.cancel());
  };
  const iterator = stream[Symbol.asyncIterator]();
  return {
    write: (chunk) => limit(stream.write(chunk)),
    end: () => stream.end(),
    reset: (reason) => stream.reset(reason),
    [Symbol.asyncIterator]: () => ({ next: () => limit(iterator.next()) }),
  };
}
