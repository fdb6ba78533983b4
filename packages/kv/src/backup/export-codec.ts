import { type ByteReader, versionedReader } from "../codec/byte-reader.ts";
import { ByteWriter } from "../codec/byte-writer.ts";
import { CODEC_VERSION } from "../codec/wire-numbers.ts";
import { COMMAND_ERROR_CODES, type CommandErrorCode } from "../kv-error.ts";
import type { BackupPart } from "./export-backup.ts";
import type { StateHashes } from "./live-hash.ts";

/**
 * A client's request for a backup part. Each export uses its own stream: the client sends this
 * request, the node sends an `ExportResponse`, and the part follows in frames, the last of which is
 * empty.
 *
 * Before a `part` response, the node sends any number of `hashing` responses to show progress, then
 * a `hashes` response, and a `store` response unless the client runs 0.3.0.
 */
export interface ExportRequest {
  readonly fromRevision: number;
  readonly timeoutMs: number;
}

/** The node's response: the metadata of the part that follows, or the reason why none does. */
export type ExportResponse =
  | ({ readonly kind: "part" } & Pick<
      BackupPart,
      "fromRevision" | "revision" | "aboutBytes" | "mark" | "after"
    >)
  | ({ readonly kind: "store" } & Pick<BackupPart, "storeId" | "history" | "isStoreEncrypted">)
  | { readonly kind: "hashing" }
  | ({ readonly kind: "hashes" } & StateHashes)
  /** This node cannot serve a linearizable read now. Another node may. */
  | { readonly kind: "unreadable" }
  | {
      readonly kind: "refused";
      readonly code: CommandErrorCode;
      readonly compactRevision: number;
    };

/** The positions are sent, so add new kinds at the end. */
const RESPONSE_KINDS = ["part", "unreadable", "refused", "hashing", "hashes", "store"] as const;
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

export function encodeExportResponse(response: ExportResponse): Uint8Array {
  return writer.message(() => {
    writer.byte(CODEC_VERSION);
    writer.byte(RESPONSE_KINDS.indexOf(response.kind));
    if (response.kind === "part") {
      writer.varint(response.fromRevision);
      writer.varint(response.revision);
      writer.varint(response.aboutBytes);
      writer.byteString(response.mark);
      writer.byteString(response.after ?? "");
    } else if (response.kind === "hashes") {
      writer.byteString(response.start ?? "");
      writer.byteString(response.end ?? "");
    } else if (response.kind === "store") {
      writer.byteString(response.storeId ?? "");
      writer.byteString(response.history ?? "");
      writer.byte(response.isStoreEncrypted ? 1 : 0);
    } else if (response.kind === "refused") {
      writer.byte(COMMAND_ERROR_CODES.indexOf(response.code));
      writer.varint(response.compactRevision);
    }
  });
}

/** @throws {KvError} `malformed`, `unsupported-version`. */
export function decodeExportResponse(bytes: Uint8Array): ExportResponse {
  const reader = versionedReader(bytes);
  const response = readResponse(reader);
  reader.end();
  return response;
}

function readResponse(reader: ByteReader): ExportResponse {
  const kind = reader.oneOf(RESPONSE_KINDS);
  switch (kind) {
    case "part": {
      const fromRevision = reader.varint();
      const revision = reader.varint();
      const aboutBytes = reader.varint();
      const mark = reader.byteString();
      return { kind, fromRevision, revision, aboutBytes, mark, after: optionalString(reader) };
    }
    case "hashes":
      return { kind, start: optionalString(reader), end: optionalString(reader) };
    case "store":
      return {
        kind,
        storeId: optionalString(reader),
        history: optionalString(reader),
        isStoreEncrypted: reader.oneOf([false, true]),
      };
    case "hashing":
    case "unreadable":
      return { kind };
    case "refused":
      return { kind, code: reader.oneOf(COMMAND_ERROR_CODES), compactRevision: reader.varint() };
  }
}

function optionalString(reader: ByteReader): string | undefined {
  return reader.byteString() || undefined;
}
