/**
 * Checks the version of an optional peer dependency when the subpath that needs it is imported. The
 * manifests accept any version, because npm enforces a range even if the app never uses the subpath.
 *
 * @packageDocumentation
 */
import { existsSync, readFileSync } from "node:fs";
import { emitWarning } from "./emit-warning.ts";

type Peer = "@platformatic/kafka" | "hyparquet-writer" | "lmdb" | "undici" | "ws";

const SUPPORTED: Readonly<Record<Peer, readonly [lowest: string, below: string]>> = {
  "@platformatic/kafka": ["2.20", "3"],
  "hyparquet-writer": ["0.17", "0.18"],
  lmdb: ["3.5", "4"],
  undici: ["8", "9"],
  ws: ["8.12", "9"],
};

/**
 * Warns if the calling module would load an unsupported version of `peer`. It stays silent if there
 * is no manifest to read, as in a bundle.
 */
export function checkPeerVersion(peer: Peer, importMetaUrl: string | undefined): void {
  const version = installedVersion(peer, importMetaUrl);
  const [lowest, below] = SUPPORTED[peer];
  if (version === undefined || (rank(version) >= rank(lowest) && rank(version) < rank(below)))
    return;
  const range = `>=${lowest} <${below}`;
  emitWarning(
    "QUORATE_UNSUPPORTED_PEER",
    `${peer} ${version} is installed, but Quorate supports ${range}, and may fail or give wrong ` +
      `results with it. Run: npm install "${peer}@${range}"`,
  );
}

/** Searches as Node.js does, because a package's `exports` may hide its manifest. */
function installedVersion(peer: Peer, importMetaUrl: string | undefined): string | undefined {
  try {
    for (let directory = new URL(".", importMetaUrl); ; directory = new URL("..", directory)) {
      const manifest = new URL(`node_modules/${peer}/package.json`, directory);
      if (existsSync(manifest)) {
        return (JSON.parse(readFileSync(manifest, "utf8")) as { version?: string }).version;
      }
      if (new URL("..", directory).href === directory.href) return undefined;
    }
  } catch {
    // A CommonJS bundle has no URL, and a runtime may deny the read.
    return undefined;
  }
}

/** Orders versions by major and minor. */
function rank(version: string): number {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major * 1_000_000 + minor;
}
