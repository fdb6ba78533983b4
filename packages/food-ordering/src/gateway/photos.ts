import { bodyOf, sendFile } from "@quorate/cluster/gateway/internal";
import { sendProblem } from "@quorate/cluster/http/internal";
import type { DistributedFileSystem } from "@quorate/file-system";
import type { FastifyInstance } from "fastify";
import { ID_SCHEMA } from "../orders.ts";
import type { Reviews } from "../reviews.ts";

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

/**
 * Adds the routes for review photos. Photos are too large for a store, so they are streamed to and
 * from the file system.
 */
export function photoRoutes(
  gateway: FastifyInstance,
  files: DistributedFileSystem,
  reviews: Reviews,
): void {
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
    await files.writeFile(`/photos/${id}`, bodyOf(request));
    return reply.code(204).send();
  });
  gateway.get<OrderParams>(ROUTE, ROUTE_OPTIONS, async ({ params: { id } }, reply) => {
    const photo = await files.open(`/photos/${id}`);
    const head = (await photo.read({ length: 12 }).next()).value?.toString("hex") ?? "";
    const [type = "application/octet-stream"] =
      Object.entries(TYPES).find(([, first]) => first.test(head)) ?? [];
    return sendFile(reply, photo, type);
  });
}
