import { EncodeOnceCodec, type LogPosition, type MessageCodec } from "@quorate/replication/driver";
import type { Message } from "../core/message.ts";
import { decodeMessage, encodeMessage } from "../core/message-codec.ts";

/** Each node needs its own codec, because it caches the last encoded message. */
export function createMessageCodec(): MessageCodec<Message> {
  return new EncodeOnceCodec({ encode: encodeMessage, decode: decodeMessage }, isSameAppend);
}

/** Within a term, the same positions always hold the same entries. */
function isSameAppend(message: Message, other: Message): boolean {
  return (
    message.type === "append-request" &&
    other.type === "append-request" &&
    message.term === other.term &&
    message.commitIndex === other.commitIndex &&
    message.entries.length === other.entries.length &&
    isSamePosition(message.previous, other.previous)
  );
}

function isSamePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term;
}
