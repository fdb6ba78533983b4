/** Lets members read each other's history. A file travels decrypted, as the log does. */
import type { File } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { decodeValue, encodeValue } from "../state/state-codec.ts";
import { parseFiles } from "./history-names.ts";
import type { Shelf } from "./shelf.ts";

type Request =
  | { readonly kind: "list" }
  | { readonly kind: "read"; readonly name: string; readonly at: number; readonly length: number };

interface Replies {
  readonly list: { readonly names: string[] };
  readonly read: { readonly bytes: Uint8Array; readonly size: number };
}

const PROTOCOL = "quorate.replicate/history";
/** A member that is sending may take any time. */
const LIMITS = { timeoutMs: 5_000, maxTimeoutMs: Infinity };
const MAX_READ_BYTES = 1024 * 1024;

export function serveShelf(transport: Transport, shelf: Shelf): Unsubscribe {
  return transport.onRequest(PROTOCOL, async (_from, encoded) => {
    const request = decodeValue(encoded) as Request;
    if (request.kind === "list") return encodeValue({ names: [...(await shelf.list())] });
    if (parseFiles([request.name]).length === 0) throw new Error("it is not a file of the history");
    return shelf.get(request.name, async (fileSystem, path) => {
      await using file = await openFile(fileSystem, path, { readOnly: true });
      const into = new Uint8Array(Math.min(request.length, MAX_READ_BYTES));
      const bytes = into.subarray(0, await file.read(into, request.at));
      return encodeValue({ bytes, size: await file.size() });
    });
  });
}

export function shelfOfMember(transport: Transport, member: string, signal: AbortSignal): Shelf {
  const ask = async <R extends Request>(request: R): Promise<Replies[R["kind"]]> =>
    decodeValue(
      await transport.request(member, PROTOCOL, encodeValue(request), { ...LIMITS, signal }),
    ) as Replies[R["kind"]];
  const open = async (name: string): Promise<File> => {
    const file: Pick<File, "read" | "size" | "close"> = {
      async read(into, at) {
        const { bytes } = await ask({ kind: "read", name, at, length: into.length });
        into.set(bytes);
        return bytes.length;
      },
      size: async () => (await ask({ kind: "read", name, at: 0, length: 0 })).size,
      close: async () => {},
    };
    return file as File;
  };
  return {
    title: member,
    list: async () => (await ask({ kind: "list" })).names,
    get: (name, read) => read({ open }, name),
  };
}
