import {
  DfsError,
  type DfsErrorCode,
  type DistributedFileSystem,
  type FileStatus,
} from "@quorate/file-system";
import type { FastifyInstance } from "fastify";
import { Readable } from "node:stream";
import { sendProblem } from "../http/answers.ts";
import { needs } from "./route-roles.ts";

/** The response of `GET /files/list`. The listing of a file contains only that file. */
export interface FileList {
  readonly entries: readonly FileStatus[];
  /** Pass it as `after` for the next page; absent on the last one. */
  readonly next?: string | undefined;
}

interface OnePath {
  readonly Querystring: {
    readonly path: string;
    readonly after?: string;
    readonly recursive?: string;
    readonly overwrite?: string;
  };
}

const PAGE_SIZE = 1_000;
const STRING = { type: "string" };
const FLAG = { enum: ["true", "false"] };
const PATH = {
  schema: {
    querystring: {
      type: "object",
      required: ["path"],
      properties: { path: STRING, after: STRING, recursive: FLAG, overwrite: FLAG },
    },
  },
};
const STATUSES: Readonly<Record<DfsErrorCode, number>> = {
  "not-found": 404,
  "already-exists": 409,
  "not-a-folder": 409,
  "is-a-folder": 409,
  "not-empty": 409,
  "invalid-path": 400,
  "invalid-option": 400,
  "too-large": 413,
  unavailable: 503,
  unknown: 504,
  damaged: 503,
  "wrong-folder": 503,
};

/** Serves the cluster's file system under `/files`. */
export function fileRoutes(gateway: FastifyInstance, files: DistributedFileSystem): void {
  void gateway.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser("*", (_request, _body, done) => done(null));
    scope.setErrorHandler((error, { raw }, reply) => {
      raw.resume();
      if (!(error instanceof DfsError)) throw error;
      return sendProblem(reply, STATUSES[error.code], error.message);
    });
    scope.get("/files/health", needs("read"), () => files.health());
    scope.get<OnePath>(
      "/files/list",
      needs("read", PATH),
      async ({ query: { path, after = "" } }): Promise<FileList> => {
        const own = await files.status(path);
        if (own?.kind === "file") return { entries: [own] };
        const entries: FileStatus[] = [];
        for await (const each of files.list(path, { after }))
          if (entries.push(each) === PAGE_SIZE) break;
        return { entries, next: entries[PAGE_SIZE - 1]?.name };
      },
    );
    scope.get<OnePath>("/files", needs("read", PATH), async ({ query }, reply) => {
      const file = await files.open(query.path);
      const headers = {
        "content-type": "application/octet-stream",
        "content-length": file.length,
        "x-content-type-options": "nosniff",
      };
      return reply.headers(headers).send(Readable.from(file.read(), { objectMode: false }));
    });
    scope.put<OnePath>("/files", needs("admin", PATH), async (request) => {
      const { path, overwrite } = request.query;
      // If the write stops reading early, the connection stays open for the response.
      const body = request.raw.iterator({ destroyOnReturn: false });
      await files.writeFile(path, body, { overwrite: overwrite === "true" });
      return { path };
    });
    scope.delete<OnePath>(
      "/files",
      needs("admin", PATH),
      async ({ query: { path, recursive } }, reply) => {
        const existed = await files.remove(path, { recursive: recursive === "true" });
        return existed ? { path } : sendProblem(reply, 404, `${path} does not exist`);
      },
    );
  });
}
