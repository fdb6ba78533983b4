import { bytes, type Message, type NewMessage } from "../client/messages.ts";
import type { QueueClient } from "../client/queue-client.ts";
import { asBuffer } from "../packing.ts";

export interface ConsumeFlags {
  readonly group?: string;
  readonly follow?: true;
  readonly from: "earliest" | "latest";
  readonly json?: true;
}

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

/** Publishes each line that is not empty, byte for byte. Returns how many there were. */
export async function produce(
  queue: QueueClient,
  name: string,
  input: AsyncIterable<Buffer>,
  separator?: string,
): Promise<number> {
  const topic = queue.topic(name, bytes());
  const { maxMessageBytes } = await queue.describeTopic(name);
  const messageOf = (line: Buffer): NewMessage<Buffer> => {
    if (separator === undefined) return { value: line };
    const at = line.indexOf(separator);
    if (at < 0) throw new Error(`it has no ${JSON.stringify(separator)} behind a key`);
    return { key: line.subarray(0, at), value: line.subarray(at + Buffer.byteLength(separator)) };
  };
  let [read, stored] = [0, 0];
  const publish = async (line: Buffer): Promise<void> => {
    if (line.length === 0) return;
    const outcome = await topic.publish(messageOf(line));
    if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.message}`);
    stored++;
  };
  for await (const lines of linesOf(input, maxMessageBytes)) {
    for (const [at, ended] of (await Promise.allSettled(lines.map(publish))).entries()) {
      if (ended.status === "fulfilled") continue;
      const { message } = ended.reason as Error;
      throw new Error(
        `line ${read + at + 1}: ${message}; ${stored} of the first ${read + lines.length} are stored`,
      );
    }
    read += lines.length;
  }
  return stored;
}

/** Those of each chunk, without their ends and a byte order mark. One that is too long is the last. */
async function* linesOf(input: AsyncIterable<Buffer>, maxBytes: number): AsyncGenerator<Buffer[]> {
  let rest: Buffer | undefined;
  for await (const chunk of input) {
    const mark = rest ? "" : chunk.toString("hex", 0, 3);
    if (/^(fffe|feff)/.test(mark)) throw new Error("the input is UTF-16: save it as UTF-8");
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

/** Prints a line for each message; a group commits what has been printed. */
export async function consume(
  queue: QueueClient,
  name: string,
  { group, follow, from, json }: ConsumeFlags,
  signal: AbortSignal,
): Promise<void> {
  const topic = queue.topic(name, bytes());
  const print = (message: Message<Uint8Array | null>): Promise<void> => {
    const value = message.value && asBuffer(message.value);
    const line = json
      ? Buffer.from(
          JSON.stringify({ ...message, keyBytes: undefined, value: value?.toString() ?? null }),
        )
      : (value ?? Buffer.alloc(0));
    const shown = process.stdout.isTTY
      ? `${printable(line.toString())}\n`
      : Buffer.concat([line, Buffer.of(LINE_FEED)]);
    return new Promise((resolve, reject) =>
      process.stdout.write(shown, (error) => (error ? reject(error) : resolve())),
    );
  };
  const { offsets } = await queue.describeTopic(name);
  if (group !== undefined) {
    for await (const batch of topic.subscribe({ group, from, signal })) {
      await Promise.all(batch.messages.map(print));
      await batch.commit();
    }
    return;
  }
  const readings = follow ? offsets.map((_, partition) => ({ partition, follow })) : [{}];
  await Promise.all(
    readings.map(async (reading) => {
      for await (const message of topic.read({ ...reading, from, signal })) await print(message);
    }),
  );
}

/** With control characters written out, so that no terminal obeys them. */
export function printable(text: string): string {
  return text.replaceAll(
    /[^\P{Cc}\t]/gu,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
