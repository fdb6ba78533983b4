import {
  DfsError,
  type DfsErrorCode,
  type DistributedFileSystem,
  type FileStatus,
  type OpenFile,
} from "@quorate/file-system";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { Readable } from "node:stream";
import { sendProblem } from "../http/answers.ts";

/** What `GET /files/list` answers; a file lists itself. */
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

const PAGE = 1_000;
const [TEXT, FLAG] = [{ type: "string" }, { enum: ["true", "false"] }];
const PATH = {
  schema: {
    querystring: {
      type: "object",
      required: ["path"],
      properties: { path: TEXT, after: TEXT, recursive: FLAG, overwrite: FLAG },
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

/**
 * Serves the cluster's file system under `/files`.
 *
 * @param more adds routes whose bodies are not read for them, and whose errors of the file system become problems
 */
export function fileRoutes(
  gateway: FastifyInstance,
  files: DistributedFileSystem,
  more?: (scope: FastifyInstance) => void,
): void {
  void gateway.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser("*", (_request, _body, done) => done(null));
    scope.setErrorHandler((error, { raw }, reply) => {
      raw.resume();
      if (!(error instanceof DfsError)) throw error;
      return sendProblem(reply, STATUSES[error.code], error.message);
    });
    scope.get("/files/health", () => files.health());
    scope.get<OnePath>(
      "/files/list",
      PATH,
      async ({ query: { path, after = "" } }): Promise<FileList> => {
        const own = await files.status(path);
        if (own?.kind === "file") return { entries: [own] };
        const entries: FileStatus[] = [];
        for await (const each of files.list(path, { after }))
          if (entries.push(each) === PAGE) break;
        return { entries, next: entries[PAGE - 1]?.name };
      },
    );
    scope.get<OnePath>("/files", PATH, async ({ query }, reply) =>
      sendFile(reply, await files.open(query.path), "application/octet-stream"),
    );
    scope.put<OnePath>("/files", PATH, async (request) => {
      const { path, overwrite } = request.query;
      await files.writeFile(path, bodyOf(request), { overwrite: overwrite === "true" });
      return { path };
    });
    scope.delete<OnePath>("/files", PATH, async ({ query: { path, recursive } }, reply) => {
      const wasThere = await files.remove(path, { recursive: recursive === "true" });
      return wasThere ? { path } : sendProblem(reply, 404, `${path} does not exist`);
    });
    more?.(scope);
  });
}

/**
 * Whoever stops reading it can still answer.
 *
 * @internal
 */
export function bodyOf({ raw }: Pick<FastifyRequest, "raw">): AsyncIterable<Buffer> {
  return raw.iterator({ destroyOnReturn: false });
}

/**
 * No browser takes it for anything but `type`.
 *
 * @internal
 */
export function sendFile(reply: FastifyReply, file: OpenFile, type: string): FastifyReply {
  const headers = {
    "content-type": type,
    "content-length": file.length,
    "x-content-type-options": "nosniff",
  };
  return reply.headers(headers).send(Readable.from(file.read(), { objectMode: false }));
}
