/** The wire format of `Admission`. New fields go at the end, where earlier releases ignore them. */
import { ByteReader } from "../core/byte-reader.ts";
import { ByteWriter } from "../core/byte-writer.ts";
import type { LogPosition } from "../core/entry.ts";
import type { Claim, VoterResponse } from "./core/admission-rules.ts";

/** The request with which a node sends its storage ID to a voter. */
export interface Announcement extends Claim {
  /** 0 if the sender has none. */
  readonly clusterId: number;
  readonly isJoining: boolean;
  /** The sender's term now, whereas `term` is the one that it started with. */
  readonly currentTerm: number;
  /** Whether the sender has dropped its record of the receiver's storage ID. */
  readonly needsStorageId: boolean;
}

/** `outlived` means that the cluster was recovered without the sender's data. */
type Response = VoterResponse | "outlived";
const RESPONSES: readonly Response[] = ["knows-other", "blank", "has-data", "outlived"];

/** The part of a response that only a node that is not a voter receives. */
export interface ReportedConfiguration {
  readonly position: LogPosition;
  /** Empty unless the node is joining. */
  readonly voters: readonly string[];
}

export function encodeAnnouncement(announcement: Announcement): Uint8Array {
  return new ByteWriter(5 * 8 + 3)
    .number(announcement.storageId)
    .number(announcement.term)
    .number(announcement.clusterId)
    .byte(Number(announcement.isConfirmed))
    .byte(Number(announcement.isJoining))
    .number(announcement.currentTerm)
    .byte(Number(announcement.needsStorageId))
    .number(announcement.joinIndex)
    .finish();
}

export function decodeAnnouncement(bytes: Uint8Array): Announcement {
  const reader = new ByteReader(bytes);
  return {
    storageId: reader.number(),
    term: reader.number(),
    clusterId: reader.number(),
    isConfirmed: reader.byte() === 1,
    isJoining: reader.byte() === 1,
    currentTerm: reader.number(),
    needsStorageId: reader.byte() === 1,
    joinIndex: reader.number(),
  };
}

export function encodeResponse(
  response: Response,
  configuration?: ReportedConfiguration,
): Uint8Array {
  const writer = new ByteWriter().byte(RESPONSES.indexOf(response));
  if (!configuration) return writer.finish();
  writer.number(configuration.position.term).number(configuration.position.index);
  for (const voter of configuration.voters) writer.text(voter);
  return writer.finish();
}

/** `response` is undefined if it comes from a later release. */
export function decodeResponse(bytes: Uint8Array): {
  readonly response: Response | undefined;
  readonly configuration?: ReportedConfiguration;
} {
  const reader = new ByteReader(bytes);
  const response = RESPONSES[reader.byte()];
  if (reader.isAtEnd) return { response };
  const position = { term: reader.number(), index: reader.number() };
  const voters: string[] = [];
  while (!reader.isAtEnd) voters.push(reader.text());
  return { response, configuration: { position, voters } };
}
