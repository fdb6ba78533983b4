// The commands `produce` and `consume`, which treat each line as one message.
import { type JsonFlag, printLine, write } from "@quorate/runtime/command-line/internal";
import { pause, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { sharedController } from "../client/leader-link.ts";
import { bytes, type Message, type NewMessage } from "../client/messages.ts";
import type { QueueClient } from "../client/queue-client.ts";
import { valueFields } from "./value-fields.ts";

export interface ConsumeFlags extends JsonFlag {
  readonly group?: string;
  readonly follow?: true;
  readonly from: "earliest" | "latest";
}

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
/** Upper bound of the bytes that a batch adds to a single message without headers. */
const MAX_OVERHEAD_BYTES = 100;
/** How often `--follow` checks for added partitions. */
const PARTITION_POLL_MS = 5_000;

/** Publishes each non-empty line, byte for byte. Returns the number of stored messages. */
export async function produce(
  queue: QueueClient,
  name: string,
  input: AsyncIterable<Buffer>,
  separator?: string,
): Promise<number> {
  const topic = queue.topic(name, bytes());
  const { maxMessageBytes } = await queue.describeTopic(name);
  const maxLineBytes = maxMessageBytes + Buffer.byteLength(separator ?? "");
  let linesRead = 0;
  let stored = 0;
  const publish = async (line: Buffer): Promise<void> => {
    if (line.length === 0) return;
    if (line.length > maxLineBytes)
      throw new Error(`it exceeds the topic's max-message-bytes of ${maxMessageBytes}`);
    const outcome = await topic.publish(parseLine(line, separator));
    if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.message}`);
    stored++;
  };
  const mayBeInvalid = (line: Buffer): boolean =>
    line.length + MAX_OVERHEAD_BYTES > maxMessageBytes ||
    (line.length > 0 && !line.includes(separator ?? ""));
  for await (const chunk of linesOf(input, maxLineBytes)) {
    // No line is sent after one that may be invalid until that one is stored.
    for (const lines of splitAfter(chunk, mayBeInvalid)) {
      for (const [index, result] of (await Promise.allSettled(lines.map(publish))).entries()) {
        if (result.status === "fulfilled") continue;
        const progress = `${stored} of the first ${linesRead + lines.length} lines were stored`;
        throw new Error(`line ${linesRead + index + 1}: ${messageOf(result.reason)}; ${progress}`);
      }
      linesRead += lines.length;
    }
  }
  return stored;
}

function* splitAfter<T>(items: readonly T[], isLast: (item: T) => boolean): Generator<T[]> {
  const group: T[] = [];
  for (const item of items) {
    group.push(item);
    if (isLast(item)) yield group.splice(0);
  }
  yield group;
}

function parseLine(line: Buffer, separator: string | undefined): NewMessage<Buffer> {
  if (separator === undefined) return { value: line };
  const at = line.indexOf(separator);
  if (at < 0) throw new Error(`the key separator ${JSON.stringify(separator)} is missing`);
  return { key: line.subarray(0, at), value: line.subarray(at + Buffer.byteLength(separator)) };
}

/**
 * Yields the complete lines of each chunk, without line endings and without a byte order mark.
 * Stops at a line that exceeds `maxBytes`, and yields its start so that publishing it fails.
 */
async function* linesOf(input: AsyncIterable<Buffer>, maxBytes: number): AsyncGenerator<Buffer[]> {
  let rest: Buffer | undefined;
  for await (const chunk of input) {
    const mark = rest ? "" : chunk.toString("hex", 0, 3);
    if (/^(fffe|feff)/.test(mark)) throw new Error("the input is UTF-16; save it as UTF-8");
    rest = rest ? Buffer.concat([rest, chunk]) : chunk.subarray(mark === "efbbbf" ? 3 : 0);
    const lines: Buffer[] = [];
    for (let end; (end = rest.indexOf(LINE_FEED)) >= 0; rest = rest.subarray(end + 1)) {
      lines.push(rest.subarray(0, rest[end - 1] === CARRIAGE_RETURN ? end - 1 : end));
    }
    yield lines;
    if (rest.length > maxBytes) break;
  }
  if (rest) yield [rest];
}

/** Prints one line per message. A group commits a batch after it has been printed. */
export async function consume(
  queue: QueueClient,
  name: string,
  flags: ConsumeFlags,
  signal: AbortSignal,
): Promise<void> {
  const { group, follow, from } = flags;
  const topic = queue.topic(name, bytes());
  // A group would wait without a limit for a queue that is not running.
  await queue.describeTopic(name);
  if (group !== undefined) {
    for await (const batch of topic.subscribe({ group, from, signal })) {
      await Promise.all(batch.messages.map((message) => printMessage(message, flags)));
      if ((await batch.commit()).kind !== "committed")
        console.error("quorate-queue: a commit failed, so messages may be printed again");
    }
  } else if (follow) {
    await followPartitions(queue, name, flags, signal);
  } else {
    for await (const message of topic.read({ from, signal })) await printMessage(message, flags);
  }
}

/** Follows all partitions, including added ones, until the signal aborts or a reader fails. */
async function followPartitions(
  queue: QueueClient,
  name: string,
  flags: ConsumeFlags,
  signal: AbortSignal,
): Promise<void> {
  const topic = queue.topic(name, bytes());
  const failed = sharedController();
  const follow = async (partition: number, from: ConsumeFlags["from"]): Promise<void> => {
    for await (const message of topic.read({ partition, from, follow: true, signal }))
      await printMessage(message, flags);
  };
  const readers: Promise<void>[] = [];
  let { partitions } = await queue.describeTopic(name);
  for (let { from } = flags; !signal.aborted; from = "earliest") {
    while (readers.length < partitions)
      readers.push(follow(readers.length, from).catch((error: unknown) => failed.abort(error)));
    await pause(systemClock, PARTITION_POLL_MS, [signal, failed.signal]);
    failed.signal.throwIfAborted();
    // The readers report a deleted topic, and wait while the queue is unavailable.
    const current = signal.aborted ? undefined : await queue.describeTopic(name).catch(() => {});
    partitions = current?.partitions ?? partitions;
  }
  await Promise.all(readers);
}

/** Writes a value's exact bytes to a pipe or file, but escapes control characters for a terminal. */
function printMessage(message: Message<Uint8Array | null>, { json }: JsonFlag): Promise<void> {
  const { value, keyBytes: _keyBytes, ...fields } = message;
  if (json) return printLine(JSON.stringify({ ...valueFields(value), ...fields }));
  if (process.stdout.isTTY) return printLine(valueFields(value).value ?? "");
  return write(Buffer.concat([value ?? Buffer.alloc(0), Buffer.of(LINE_FEED)]));
}
