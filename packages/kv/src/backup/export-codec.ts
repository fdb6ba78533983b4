import { type ByteReader, versionedReader } from "../codec/byte-reader.ts";
import { ByteWriter } from "../codec/byte-writer.ts";
import { CODEC_VERSION } from "../codec/wire-numbers.ts";
import { COMMAND_ERROR_CODES, type CommandErrorCode } from "../kv-error.ts";
import type { BackupPart } from "./export-backup.ts";

/**
 * A client's request for a backup part. Each export uses its own stream: the client sends this
 * request, the node sends an `ExportAnswer`, and the part follows in frames, the last of which is
 * empty.
 */
export interface ExportRequest {
  readonly fromRevision: number;
  readonly timeoutMs: number;
}

/** The node's response: the metadata of the part that follows, or the reason why none does. */
export type ExportAnswer =
  | ({ readonly kind: "part" } & Omit<BackupPart, typeof Symbol.asyncIterator>)
  /** This node cannot serve a linearizable read now. Another node may. */
  | { readonly kind: "unreadable" }
  | {
      readonly kind: "refused";
      readonly code: CommandErrorCode;
      readonly compactRevision: number;
    };

const ANSWER_KINDS = ["part", "unreadable", "refused"] as const;
const MAX_BYTES = 4_096;
const writer = new ByteWriter(MAX_BYTES, "request-too-large");

export function encodeExportRequest({ fromRevision, timeoutMs }: ExportRequest): Uint8Array {
  return writer.message(() => {
    writer.byte(CODEC_VERSION);
    writer.varint(fromRevision);
    writer.varint(timeoutMs);
  });
}

/** @throws {KvError} `malformed`, `unsupported-version`. */
export function decodeExportRequest(bytes: Uint8Array): ExportRequest {
  const reader = versionedReader(bytes);
  const request = { fromRevision: reader.varint(), timeoutMs: reader.varint() };
  reader.end();
  return request;
}

export function encodeExportAnswer(answer: ExportAnswer): Uint8Array {
  return writer.message(() => {
    writer.byte(CODEC_VERSION);
    writer.byte(ANSWER_KINDS.indexOf(answer.kind));
    if (answer.kind === "part") {
      writer.varint(answer.fromRevision);
      writer.varint(answer.revision);
      writer.varint(answer.aboutBytes);
      writer.byteString(answer.mark);
      writer.byteString(answer.after ?? "");
    } else if (answer.kind === "refused") {
      writer.byte(COMMAND_ERROR_CODES.indexOf(answer.code));
      writer.varint(answer.compactRevision);
    }
  });
}

/** @throws {KvError} `malformed`, `unsupported-version`. */
export function decodeExportAnswer(bytes: Uint8Array): ExportAnswer {
  const reader = versionedReader(bytes);
  const answer = readAnswer(reader);
  reader.end();
  return answer;
}

function readAnswer(reader: ByteReader): ExportAnswer {
  const kind = reader.oneOf(ANSWER_KINDS);
  switch (kind) {
    case "part": {
      const fromRevision = reader.varint();
      const revision = reader.varint();
      const aboutBytes = reader.varint();
      const mark = reader.byteString();
      const after = reader.byteString();
      const part = { fromRevision, revision, aboutBytes, mark };
      return { kind, ...part, after: after === "" ? undefined : after };
    }
    case "unreadable":
      return { kind };
    case "refused":
      return { kind, code: reader.oneOf(COMMAND_ERROR_CODES), compactRevision: reader.varint() };
  }
}
