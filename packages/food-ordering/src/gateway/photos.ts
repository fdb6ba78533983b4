import { DfsError, type DfsErrorCode, type DistributedFileSystem } from "@quorate/file-system";
import type { FastifyInstance } from "fastify";
import { Readable } from "node:stream";
import { ID_SCHEMA } from "../orders.ts";
import type { Reviews } from "../reviews.ts";
import { sendProblem } from "./send-problem.ts";

interface OrderParams {
  readonly Params: { readonly id: string };
}

const ROUTE = "/orders/:id/review/photo";
const ROUTE_OPTIONS = { schema: { params: { type: "object", properties: { id: ID_SCHEMA } } } };
const MAX_BYTES = 32 * 1_024 * 1_024;
/** Magic numbers in hexadecimal. The uploader's Content-Type is not trusted. */
const TYPES = {
  "image/jpeg": /^ffd8ff/,
  "image/png": /^89504e47/,
  "image/webp": /^52494646.{8}57454250/,
};
/** The statuses of file system errors. The others are outages, which give 503. */
const STATUSES: Partial<Record<DfsErrorCode, number>> = {
  "invalid-path": 400,
  "not-found": 404,
  "not-a-folder": 409,
  "is-a-folder": 409,
  "too-large": 413,
  unknown: 504,
};

/**
 * Adds the routes for review photos. Photos are too large for a store, so they are streamed to and
 * from the file system.
 */
export function photoRoutes(
  gateway: FastifyInstance,
  files: DistributedFileSystem,
  reviews: Reviews,
): void {
  void gateway.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser("*", (_request, _body, done) => done(null));
    scope.setErrorHandler((error, { raw }, reply) => {
      raw.resume();
      if (!(error instanceof DfsError)) throw error;
      return sendProblem(reply, STATUSES[error.code] ?? 503, error.message);
    });
    addRoutes(scope, files, reviews);
  });
}

function addRoutes(gateway: FastifyInstance, files: DistributedFileSystem, reviews: Reviews): void {
  gateway.put<OrderParams>(ROUTE, ROUTE_OPTIONS, async (request, reply) => {
    const { id } = request.params;
    const length = Number(request.headers["content-length"]);
    if (!length)
      return sendProblem(
        reply,
        411,
        "a photo must not be empty, and needs a Content-Length header",
      );
    if (length > MAX_BYTES)
      return sendProblem(reply, 413, `a photo must not exceed ${MAX_BYTES} bytes`);
    if (!(await reviews.find(id))) return sendProblem(reply, 404, `order ${id} has no review`);
    // If the write stops reading early, the connection stays open for the response.
    await files.writeFile(`/photos/${id}`, request.raw.iterator({ destroyOnReturn: false }));
    return reply.code(204).send();
  });
  gateway.get<OrderParams>(ROUTE, ROUTE_OPTIONS, async ({ params: { id } }, reply) => {
    const photo = await files.open(`/photos/${id}`);
    const head = (await photo.read({ length: 12 }).next()).value?.toString("hex") ?? "";
    const [type = "application/octet-stream"] =
      Object.entries(TYPES).find(([, first]) => first.test(head)) ?? [];
    const headers = {
      "content-type": type,
      "content-length": photo.length,
      "x-content-type-options": "nosniff",
    };
    return reply.headers(headers).send(Readable.from(photo.read(), { objectMode: false }));
  });
}
