import { EncodeOnceCodec, type MessageCodec } from "@quorate/replication/driver";
import { isSameBallot } from "../../core/ballot.ts";
import type { Message } from "../core/message.ts";
import { decodeMessage, encodeMessage } from "../core/message-codec.ts";

/** Creates a codec for one node. An accept that goes to several followers is encoded only once. */
export function createMessageCodec(): MessageCodec<Message> {
  return new EncodeOnceCodec({ encode: encodeMessage, decode: decodeMessage }, isSameAccept);
}

/** A slot has only one entry per ballot, so the entries need not be compared. */
function isSameAccept(message: Message, other: Message): boolean {
  return (
    message.type === "accept" &&
    other.type === "accept" &&
    message.first === other.first &&
    message.decided === other.decided &&
    message.entries.length === other.entries.length &&
    isSameBallot(message.ballot, other.ballot)
  );
}
