import { encryptedObjects, secretKey } from "@quorate/encryption";
import { type BackupPart, type KvClient, KvError } from "@quorate/kv";
import { directoryObjects } from "@quorate/kv/archive";
import { BackupRecordsError } from "@quorate/runtime/backup-records/internal";
import type { FastifyInstance, FastifyReply } from "fastify";
import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import type { BackupCluster, Counts } from "../../nodes/backup/backup-cluster.ts";
import { HEADERS, splitParts } from "../../nodes/backup/wire-format.ts";
import { sendProblem } from "../http/answers.ts";
import { COORDINATION } from "../../nodes/coordination.ts";
import { needs } from "./route-roles.ts";

interface Named {
  readonly Params: { readonly name: string };
}
interface FromRevision {
  readonly Querystring: { readonly from: string };
}
interface Upload {
  readonly Body: unknown;
}
interface Positions {
  readonly Body: { readonly position: unknown; readonly since?: unknown };
}

/** Long enough for an election, or for nodes that are busy. */
const EXPORT_TIMEOUT_MS = 30_000;
const BYTES = "application/octet-stream";
const FROM = {
  exposeHeadRoute: false,
  schema: {
    querystring: {
      type: "object",
      required: ["from"],
      additionalProperties: false,
      properties: { from: { type: "string", pattern: "^\\d{1,15}$", description: "a revision" } },
    },
  },
};
/** Marks a POST that changes no data, so that its failure is not reported as an unknown outcome. */
const READ_ONLY: { readonly config: object } = { config: { isReadOnly: true } };
const POSITIONS = {
  ...READ_ONLY,
  // The position of a queue grows with its waiting jobs.
  bodyLimit: 64 * 1_024 * 1_024,
  schema: { body: { type: "object", required: ["position"] } },
};
/** Error codes that are caused by the request, not by the cluster's state. */
const CONFLICTS = [
  "compacted",
  "future-revision",
  "not-empty",
  "corrupt",
  "truncated",
  "unsupported-version",
  "wrong-part",
  "no-space",
];

/**
 * Adds the routes that the `backup` commands use. A backup exposes all data at once, so even
 * reading one needs the admin role.
 */
export function backupRoutes(
  gateway: FastifyInstance,
  stores: ReadonlyMap<string, Pick<KvClient, "exportFrom" | "importFrom">>,
  cluster: BackupCluster,
): void {
  void gateway.register(async (scope) => {
    scope.addContentTypeParser(BYTES, (_request, body, done) => done(null, body));
    storeRoutes(scope, (name) => (name === COORDINATION ? cluster.store(name) : stores.get(name)));
    clusterRoutes(scope, cluster);
  });
}

interface RoutedStore {
  exportFrom(revision: number, options: { timeoutMs: number }): Promise<BackupPart>;
  importFrom(parts: readonly AsyncIterable<Uint8Array>[]): Promise<unknown>;
}

function storeRoutes(
  gateway: FastifyInstance,
  storeOf: (name: string) => RoutedStore | undefined,
): void {
  const path = "/stores/:name/backup";
  gateway.get<Named & FromRevision>(
    path,
    needs("admin", FROM),
    async ({ params: { name }, query }, reply) => {
      const store = storeOf(name);
      if (!store) return sendProblem(reply, 404, `unknown store ${name}`);
      try {
        const part = await store.exportFrom(Number(query.from), { timeoutMs: EXPORT_TIMEOUT_MS });
        const headers = await headersOf(part);
        return await reply.type(BYTES).headers(headers).send(Readable.from(part));
      } catch (error) {
        return sendKvError(reply, error);
      }
    },
  );
  gateway.put<Named & Upload>(path, needs("admin"), async ({ params: { name }, body }, reply) => {
    const store = storeOf(name);
    if (!store) return sendProblem(reply, 404, `unknown store ${name}`);
    if (!(body instanceof Readable)) return sendProblem(reply, 415, `the body must be ${BYTES}`);
    try {
      return { revision: await store.importFrom([body]) };
    } catch (error) {
      return sendKvError(reply, error);
    }
  });
}

async function headersOf(part: BackupPart): Promise<Record<string, string | number>> {
  const hashes = await part.stateHashes?.();
  return {
    [HEADERS.from]: part.fromRevision,
    [HEADERS.revision]: part.revision,
    [HEADERS.about]: part.aboutBytes,
    [HEADERS.mark]: part.mark,
    ...(part.storeId !== undefined && { [HEADERS.storeId]: part.storeId }),
    ...(part.after !== undefined && { [HEADERS.after]: part.after }),
    ...(hashes && { [HEADERS.hashes]: `${hashes.start ?? ""},${hashes.end ?? ""}` }),
  };
}

function sendKvError(reply: FastifyReply, error: unknown): FastifyReply {
  if (!(error instanceof KvError)) throw error;
  const { code, message, compactRevision } = error;
  const isConflict = CONFLICTS.includes(code);
  if (!isConflict && reply.request.method === "PUT") {
    // An import takes many writes, and some of them may have been applied.
    return sendProblem(reply, 504, message, { code, outcome: "unknown" });
  }
  const status = isConflict ? 409 : 503;
  return sendProblem(reply, status, message, { code, compactRevision });
}

/**
 * A cut identifies the state of the whole cluster at one instant. It has a position for each
 * section, which is data outside the key-value stores, such as the queue or the files.
 */
function clusterRoutes(gateway: FastifyInstance, cluster: BackupCluster): void {
  gateway.get("/backup", needs("admin"), () => cluster.layout());
  gateway.post("/backup/cut", needs("admin", READ_ONLY), () => cluster.cut());
  gateway.post<Named & Positions>(
    "/backup/sections/:name/export",
    needs("admin", POSITIONS),
    async ({ params: { name }, body: { position, since } }, reply) => {
      const { isFull, isEmpty, chunks } = await cluster.exportSection(name, position, since);
      const isSkipped = isEmpty && since !== undefined;
      const kind = isSkipped ? "empty" : isFull ? "full" : "incremental";
      void reply.type(BYTES).header(HEADERS.section, kind);
      return reply.send(Readable.from(isSkipped ? [] : chunks));
    },
  );
  gateway.put<Named & Upload>(
    "/backup/sections/:name",
    needs("admin"),
    async ({ params, body }, reply) => {
      if (!(body instanceof Readable)) return sendProblem(reply, 415, `the body must be ${BYTES}`);
      try {
        return { counts: await importUpload(cluster, params.name, body) };
      } catch (error) {
        if (!(error instanceof BackupRecordsError)) throw error;
        return sendProblem(reply, 400, error.message);
      }
    },
  );
  const done = { done: true };
  gateway.post("/backup/restore/check", needs("admin", READ_ONLY), () =>
    cluster.requireEmpty().then(() => done),
  );
  gateway.post("/backup/restore/begin", needs("admin"), () =>
    cluster.beginRestore().then(() => done),
  );
  gateway.post("/backup/restore/finish", needs("admin"), () =>
    cluster.finishRestore().then(() => done),
  );
}

/**
 * An import reads parts more than once, so they are stored in temporary files. Their key exists
 * only in memory, so the data of an encrypted cluster never reaches the disk as plaintext.
 */
async function importUpload(cluster: BackupCluster, name: string, body: Readable): Promise<Counts> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-restore-"));
  try {
    const keys = secretKey("upload", randomBytes(32));
    const files = encryptedObjects(directoryObjects(directory), { keys });
    const parts: (() => AsyncIterable<Uint8Array>)[] = [];
    for await (const chunks of splitParts(body)) {
      const file = String(parts.length);
      await files.put(file, chunks);
      parts.push(() => files.get(file));
    }
    return await cluster.importSection(name, parts);
  } finally {
    // This call created the directory, and it holds only copies.
    await rm(directory, { recursive: true, force: true });
  }
}
