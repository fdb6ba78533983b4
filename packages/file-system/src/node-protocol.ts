import { type Block, isBlock } from "./core/placement.ts";
import { DfsError } from "./dfs-error.ts";

// A request to a storage node is a 4-byte length, which counts itself, and JSON. A write is
// followed by its frames, each a checksum and one chunk of data.

/** Identifies one replica file on a node. */
export interface ReplicaId {
  readonly block: string;
  readonly token: string;
}

export type Request =
  | { readonly kind: "status" }
  /** A hint to check these blocks. The node decides what to do from the metadata. */
  | { readonly kind: "look"; readonly blocks: readonly string[]; readonly isSuspect?: boolean }
  /**
   * Responds with the blocks of those replicas that have no file. With `relist`, the node first
   * lists its directory.
   */
  | { readonly kind: "absent"; readonly replicas: readonly ReplicaId[]; readonly relist: boolean }
  /** Deletes a batch of orphaned replicas, and responds with the number of blocks. */
  | { readonly kind: "purge" }
  | (ReplicaId & { readonly kind: "write"; readonly chunk: number; readonly isLast: boolean })
  | (ReplicaId & { readonly kind: "read"; readonly chunk: number; readonly chunks: number })
  /** Fails unless the whole replica is intact. */
  | (ReplicaId & { readonly kind: "verify"; readonly length: number })
  /** Creates the replica by reading other replicas. */
  | (ReplicaId & { readonly kind: "fetch"; readonly from: Block });

export interface NodeStatus {
  readonly isFull: boolean;
  readonly orphans: number;
  /** The reason for `isFull`. */
  readonly problem?: string | undefined;
  /** Always true, except from a release that is not supported. Clients of 0.3.0 require it. */
  readonly checksDisk: boolean;
}

/** Consecutive frames of a block, starting with chunk number `chunk`. */
export interface Packet {
  readonly chunk: number;
  readonly bytes: Buffer;
}

/** Space reserved for the request before the frames of a write, so that they are not copied. */
export const HEADER_BYTES = 256;

export function protocolOf(prefix: string): string {
  return `quorate/files/1/${prefix}`;
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** @param into A buffer whose frames start at `HEADER_BYTES`. The result shares its memory. */
export function encodeRequest(request: Request, into?: Buffer): Buffer {
  const header = Buffer.from(`    ${JSON.stringify(request)}`);
  header.writeUInt32BE(header.length);
  into?.set(header, HEADER_BYTES - header.length);
  return into?.subarray(HEADER_BYTES - header.length) ?? header;
}

/** @throws {DfsError} `invalid-option` if the request is malformed or of an unknown kind. */
export function decodeRequest(message: Uint8Array): readonly [Request, frames: Buffer] {
  const bytes = asBuffer(message);
  try {
    const end = bytes.readUInt32BE();
    const request = JSON.parse(bytes.toString("utf8", 4, end)) as Request;
    if (isValid(request)) return [request, bytes.subarray(end)];
  } catch {
    // Reported below.
  }
  throw new DfsError("invalid-option", "the request is malformed or of an unknown kind");
}

/** @throws {SyntaxError} If the response is not JSON. */
export function decodeStatus(response: Uint8Array): NodeStatus {
  return JSON.parse(asBuffer(response).toString()) as NodeStatus;
}

/** `BlockFiles` validates block IDs and tokens, when it turns them into a path. */
function isValid(request: Request): boolean {
  switch (request.kind) {
    case "status":
    case "purge":
      return true;
    case "look":
      return request.blocks.every((block) => typeof block === "string");
    case "absent":
      return request.replicas.every(
        ({ block, token }) => typeof block === "string" && typeof token === "string",
      );
    case "write":
      return isCount(request.chunk) && typeof request.isLast === "boolean";
    case "read":
      return isCount(request.chunk) && isCount(request.chunks);
    case "verify":
      return isCount(request.length) && request.length > 0;
    case "fetch":
      return isBlock(request.from);
    default:
      return false;
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
