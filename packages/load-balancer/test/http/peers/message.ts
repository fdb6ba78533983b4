/** An HTTP/1.1 message. It is parsed without the Node.js parser, which two of the proxies use. */
export interface Message {
  /** The request line or the status line. */
  readonly start: string;
  /** The raw header lines. */
  readonly lines: readonly string[];
  readonly body: string;
  readonly trailers: readonly string[];
  /** Whether the entire body has arrived. */
  readonly isComplete: boolean;
  /** Length on the wire, including the head. */
  readonly length: number;
}

/** Context that determines a response's length in addition to its headers (RFC 9112 §6.3). */
export interface Reading {
  /** Whether the request was HEAD. */
  readonly toHead?: boolean;
  /** Whether the connection has closed. */
  readonly ended?: boolean;
}

/** Parses the messages in `bytes`. The last may have a partial body; a partial head is ignored. */
export function readMessages(bytes: string, reading: Reading = {}): readonly Message[] {
  const messages: Message[] = [];
  for (let at = 0; ;) {
    const bodyAt = bytes.indexOf("\r\n\r\n", at) + 4;
    if (bodyAt < 4) return messages;
    const [start = "", ...lines] = bytes.slice(at, bodyAt - 4).split("\r\n");
    const body = readBody(start, lines, bytes.slice(bodyAt), reading);
    const length = bodyAt - at + body.length;
    messages.push({ start, lines, ...body, length });
    if (!body.isComplete) return messages;
    at += length;
  }
}

/** Returns the value of each line of a header. */
export function fields({ lines }: Pick<Message, "lines">, name: string): readonly string[] {
  return lines.flatMap((line) => {
    const [, found, value = ""] = /^([^:]*):[ \t]*(.*?)[ \t]*$/.exec(line) ?? [];
    return found?.toLowerCase() === name ? [value] : [];
  });
}

export function statusOf({ start }: Pick<Message, "start">): number {
  return Number(/^HTTP\/1\.\d (\d{3})/.exec(start)?.[1]);
}

/** Whether a response is the last for its request. 101 counts, because HTTP/1.1 ends there. */
export function isFinal(response: Message): boolean {
  return statusOf(response) >= 200 || statusOf(response) === 101;
}

/** Here `length` is the length of the encoded body. */
type Body = Pick<Message, "body" | "trailers" | "isWhole" | "length">;

function readBody(
  start: string,
  lines: readonly string[],
  rest: string,
  { toHead = false, ended = false }: Reading,
): Body {
  const none = { body: "", trailers: [], isComplete: true, length: 0 };
  const isResponse = start.startsWith("HTTP/");
  const status = isResponse ? statusOf({ start }) : 0;
  if (isResponse && ((toHead && status >= 200) || status < 200 || [204, 304].includes(status))) {
    return none;
  }
  if (fields({ lines }, "transfer-encoding").length > 0) return readChunks(rest);
  const [length] = fields({ lines }, "content-length");
  if (length === undefined && !isResponse) return none;
  const bytes = length === undefined ? Infinity : Number(length);
  const body = rest.slice(0, bytes);
  const isComplete = length === undefined ? ended : body.length === bytes;
  return { body, trailers: [], isComplete, length: body.length };
}

function readChunks(rest: string): Body {
  let body = "";
  for (let at = 0; ;) {
    const size = /^([\da-f]+)[^\r\n]*\r\n/i.exec(rest.slice(at));
    const bytes = Number.parseInt(size?.[1] ?? "", 16);
    if (!size || Number.isNaN(bytes)) return { body, trailers: [], isComplete: false, length: at };
    at += size[0].length;
    if (bytes === 0) {
      const trailers = /^((?:[^\r\n]+\r\n)*)\r\n/.exec(rest.slice(at));
      const lines = trailers?.[1]?.split("\r\n").slice(0, -1) ?? [];
      const length = at + (trailers?.[0].length ?? 0);
      return { body, trailers: lines, isComplete: trailers !== null, length };
    }
    body += rest.slice(at, at + bytes);
    at += bytes + 2;
  }
}
