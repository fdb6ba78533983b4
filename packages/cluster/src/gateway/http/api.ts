import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ValidateFunction } from "ajv";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { isUtf8 } from "node:buffer";
import { type ApiAnswer, failed, problem, sendAnswer } from "./answers.ts";
import { ajv, inWords } from "./problem-server.ts";

type Texts = Readonly<Record<string, string | undefined>>;

/** A request whose route is known. */
export interface ApiRequest {
  readonly params: Texts;
  readonly query: Texts;
  readonly headers: Texts;
  /** JSON, as it came. */
  readonly body?: Uint8Array | undefined;
}

/** What a route does with a request that is as its schemas say. */
export interface ApiRoute {
  readonly schemas: Partial<Record<"params" | "query" | "headers" | "body", object>>;
  readonly handle: (request: {
    readonly params: Texts;
    readonly query: Texts;
    readonly headers: Texts;
    readonly body: unknown;
  }) => Promise<ApiAnswer>;
}

/** Routes by method and pattern, such as `GET /orders/:id`. */
export type ApiRoutes<Name extends string = string> = Readonly<Record<Name, ApiRoute>>;

const PROTOCOL = "quorate/api";
/** Where the transport of a service listens, in the metadata of its registration. */
export const TRANSPORT_PORT = "transportPort";
/** Ends the first line of a message, which is JSON and so has none in it. */
const NEWLINE = 0x0a;

/** The routes of a service, which it answers over HTTP and over the transport alike. */
export class Api {
  readonly #routes: ReadonlyMap<string, { route: ApiRoute; checks: [string, ValidateFunction][] }>;

  constructor(routes: ApiRoutes) {
    this.#routes = new Map(
      Object.entries(routes).map(([name, route]) => {
        const schemas = Object.entries(route.schemas);
        const checks = schemas.map(([part, schema]): [string, ValidateFunction] => {
          return [part, ajv.compile(schema)];
        });
        return [name, { route, checks }];
      }),
    );
  }

  /** Never rejects: what goes wrong is a problem document. */
  async answer(name: string, request: ApiRequest): Promise<ApiAnswer> {
    const { route, checks } = this.#routes.get(name) ?? {};
    if (!route || !checks) return problem(404, `there is no ${name}`);
    try {
      const { body } = route.schemas;
      const parsed = { ...request, body: body && parsedBody(request.body) };
      for (const [part, isValid] of checks) {
        if (isValid(parsed[part as keyof typeof parsed])) continue;
        return problem(400, inWords(isValid.errors ?? [], part));
      }
      return await route.handle(parsed);
    } catch (error) {
      return failed(error as Error);
    }
  }

  /** For whoever asks the service itself. */
  serveHttp(server: FastifyInstance): void {
    server.removeContentTypeParser("application/json");
    server.addContentTypeParser("application/json", { parseAs: "buffer" }, (_, body, done) =>
      done(null, body),
    );
    for (const name of this.#routes.keys()) {
      const [method = "", url = ""] = name.split(" ");
      server.route({
        method,
        url,
        handler: async (request, reply) =>
          sendAnswer(reply, await this.answer(name, apiRequest(request))),
      });
    }
  }

  /** For other processes of the cluster: what they ask at the same time travels together. */
  serve(transport: Pick<Transport, "onRequest">): Unsubscribe {
    return transport.onRequest(PROTOCOL, async (_from, message) => {
      const sinceMs = performance.now();
      const [{ name, ...request }, body] = unpacked<ApiRequest & { name: string }>(message);
      const answer = await this.answer(name, { ...request, ...(body.length > 0 && { body }) });
      const { status, headers } = answer;
      return packed({ status, headers, workedMs: performance.now() - sinceMs }, answer.body);
    });
  }
}

/**
 * Asks another process.
 *
 * @throws {TransportError} as `Transport.request`.
 */
export async function askApi(
  transport: Pick<Transport, "request">,
  node: string,
  name: string,
  { params, query, headers, body }: ApiRequest,
  timeoutMs: number,
): Promise<ApiAnswer> {
  const message = packed({ name, params, query, headers }, body ?? "");
  const [head, answer] = unpacked<Omit<ApiAnswer, "body">>(
    await transport.request(node, PROTOCOL, message, { timeoutMs }),
  );
  return { ...head, body: answer };
}

/**
 * @param names of the headers that matter; absent: all
 *
 * @internal
 */
export function apiRequest(
  { params, query, headers, body }: FastifyRequest,
  names: readonly string[] = Object.keys(headers),
): ApiRequest {
  const known = names.flatMap((name) => {
    const value = headers[name];
    return typeof value === "string" ? [[name, value]] : [];
  });
  return {
    params: params as Texts,
    query: query as Texts,
    headers: Object.fromEntries(known) as Texts,
    body: body as Uint8Array | undefined,
  };
}

function parsedBody(bytes: Uint8Array | undefined): unknown {
  if (!bytes || bytes.length === 0) throw badRequest("the body is empty, and must be JSON");
  if (!isUtf8(bytes)) throw badRequest("the body is not valid UTF-8");
  try {
    return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
  } catch (error) {
    throw badRequest(`the body is not valid JSON: ${(error as Error).message}`);
  }
}

function badRequest(message: string): Error {
  return Object.assign(new Error(message), { statusCode: 400 });
}

function packed(head: object, body: string | Uint8Array): Uint8Array {
  const bytes = typeof body === "string" ? Buffer.from(body) : body;
  return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), bytes]);
}

function unpacked<T>(message: Uint8Array): [head: T, body: Uint8Array] {
  const end = message.indexOf(NEWLINE);
  const head = Buffer.from(message.buffer, message.byteOffset, end).toString();
  return [JSON.parse(head) as T, message.subarray(end + 1)];
}
