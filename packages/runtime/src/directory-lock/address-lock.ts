/**
 * A local socket that is named after a directory's path, and is visible in one network namespace.
 * It serves a directory that cannot hold a lock itself.
 */
import { createHash } from "node:crypto";
import { unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Attempt, queryHolder, serveIdentity } from "./holder.ts";

/** The size of `sun_path` on Linux. */
const ADDRESS_BYTES = 108;

/** Describes the holder of the address, if there is one, without taking it. */
export async function addressHolder(path: string, scope: string): Promise<string | undefined> {
  for (const address of addressesOf(path, scope)) {
    const holder = await queryHolder(address).catch(() => undefined);
    if (holder) return holder;
  }
  return undefined;
}

/** Takes an address that had no holder. Holds nothing where local sockets are unavailable. */
export async function tryAddressLock(path: string, scope: string): Promise<Attempt> {
  const [address] = addressesOf(path, scope);
  try {
    if (address.endsWith(".sock")) await unlink(address).catch(() => {});
    return { release: await serveIdentity(address) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return "retry";
    return { release: async () => {} };
  }
}

function addressesOf(path: string, scope: string): readonly [string, ...string[]] {
  const hash = createHash("sha256").update(path + (scope && `\0${scope}`));
  const name = `quorate-${hash.digest("hex").slice(0, 32)}`;
  if (process.platform === "win32") return [`\\\\.\\pipe\\${name}`];
  if (process.platform !== "linux") return [join(tmpdir(), `${name}.sock`)];
  // Release 0.3.0 binds the padded address, except on Bun, which rejects padding.
  const plain = `\0${name}`;
  return process.versions["bun"] ? [plain] : [plain.padEnd(ADDRESS_BYTES, "\0"), plain];
}
