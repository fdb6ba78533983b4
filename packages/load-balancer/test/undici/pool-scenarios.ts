/** Programs that use an undici dispatcher. Each resolves with what it observed. */
import { PassThrough, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import type * as Undici from "undici";

export type Interceptor = Undici.Dispatcher.DispatcherComposeInterceptor;

export interface App {
  /** The application's copy of undici. */
  readonly undici: typeof Undici;
  readonly dispatcher: Undici.Dispatcher;
  readonly origin: string;
}

export interface Scenario {
  readonly name: string;
  readonly interceptor?: (undici: typeof Undici) => Interceptor;
  readonly run: (app: App) => Promise<unknown>;
}

type Run = Scenario["run"];

const OWN = new Error("the caller's error");
const RETRY = { minTimeout: 1, maxRetries: 2 };

export function describeError(error: unknown): unknown {
  const { code, message, statusCode } = Object(error);
  return { code, message, statusCode };
}

const request =
  (path: string, options?: (app: App) => object): Run =>
  async (app) => {
    const { undici, dispatcher, origin } = app;
    const infos: number[] = [];
    const { statusCode, headers, body, trailers } = await undici.request(origin + path, {
      dispatcher,
      onInfo: (info) => infos.push(info.statusCode),
      ...options?.(app),
    });
    const head = Array.isArray(headers)
      ? headers.slice(0, 2).map((part) => part.toLowerCase())
      : { ...headers, date: 0, age: 0 };
    return [infos, statusCode, head, await body.text(), { ...trailers }];
  };

const fetched =
  (path: string, init?: Undici.RequestInit): Run =>
  async ({ undici, dispatcher, origin }) => {
    const response = await undici.fetch(origin + path, { dispatcher, ...init });
    return [response.status, response.headers.get("x-seen"), await response.text()];
  };

const post = (body: (app: App) => unknown): Run =>
  request("/echo", (app) => ({ method: "POST", body: body(app) }));
const withHeaders = (headers: () => unknown): Run =>
  request("/echo", () => ({ headers: headers() }));

const FORMS: Readonly<Record<string, Run>> = {
  request: request("/"),
  "a large response": request("/large"),
  "1xx and trailers": request("/hints"),
  HEAD: request("/", () => ({ method: "HEAD" })),
  "raw response headers": request("/cached", () => ({ responseHeaders: "raw" })),
  "query and reset": request("/echo", () => ({ query: { a: [1, 2] }, reset: true })),
  "an invalid method": request("/", () => ({ method: "A B" })),
  "an aborted signal": request("/", () => ({ signal: AbortSignal.abort(OWN) })),
  "an abort before connecting": (app) => {
    const controller = new AbortController();
    const response = request("/silent", () => ({ signal: controller.signal }))(app);
    controller.abort(OWN);
    return response;
  },
  "headers in a list": withHeaders(() => ["a", "1", "a", "2"]),
  "headers in a Map": withHeaders(() => new Map([["a", ["1", "2"]]])),
  "headers from an iterator": withHeaders(() => new Map([["a", ["1", "2"]]]).entries()),
  "an invalid header": withHeaders(() => ({ a: "\n" })),
  "a string body": post(() => "é"),
  "a typed array body": post(() => new Uint8Array([97, 98]).subarray(1)),
  "a stream body": post(() => Readable.from(["a", "b"])),
  "a web stream body": post(() => new Blob(["a"]).stream()),
  "an iterable body": post(() => ["a", "b"]),
  "a Blob body": post(() => new Blob(["a"], { type: "text/plain" })),
  "a FormData body": post(({ undici }) => {
    const form = new undici.FormData();
    form.set("a", "b");
    return form;
  }),
  "a failing body": post(() => new ReadableStream({ pull: (body) => body.error(OWN) })),
  "an invalid body": post(() => 7),
  fetch: fetched("/"),
  "fetch with a redirected body": fetched("/moved", { method: "PUT", body: "a" }),
  "the dispatcher's own request": async ({ dispatcher, origin }) =>
    (await dispatcher.request({ origin, path: "/", method: "GET" })).body.text(),
  stream: async ({ undici, dispatcher, origin }) => {
    const sink = new PassThrough();
    const done = undici.stream(`${origin}/large`, { dispatcher, method: "GET" }, () => sink);
    return (await Promise.all([text(sink), done]))[0];
  },
  pipeline: ({ undici, dispatcher, origin }) =>
    text(
      undici.pipeline(`${origin}/echo`, { dispatcher, method: "PUT" }, ({ body }) => body).end("a"),
    ),
  "an upgrade whose callback throws": ({ dispatcher, origin }) =>
    new Promise((resolve) => {
      void dispatcher.upgrade({ origin, path: "/", protocol: "test" }, (_error, { socket }) => {
        socket.on("error", (error) => resolve(describeError(error))).on("close", resolve);
        throw OWN;
      });
    }),
  upgrade: async ({ undici, dispatcher, origin }) =>
    text((await undici.upgrade(origin, { dispatcher, protocol: "test" })).socket),
  connect: async ({ undici, dispatcher, origin }) =>
    text((await undici.connect(origin, { dispatcher })).socket),
  RetryAgent: (app) =>
    request("/throttled-once")({
      ...app,
      dispatcher: new app.undici.RetryAgent(app.dispatcher, RETRY),
    }),
};

const addsHeader: Interceptor = (dispatch) => (options, handler) =>
  dispatch(options, {
    onRequestStart: (...args) => handler.onRequestStart?.(...args),
    onResponseStart: (controller, status, headers, statusText) =>
      handler.onResponseStart?.(controller, status, { ...headers, added: "1" }, statusText),
    onResponseData: (...args) => handler.onResponseData?.(...args),
    onResponseEnd: (controller) => handler.onResponseEnd?.(controller, { added: "2" }),
    onResponseError: (...args) => handler.onResponseError?.(...args),
  });

const cached = request("/cached");
const byName: Run = (app) =>
  request("/")({ ...app, origin: app.origin.replace("127.0.0.1", "localhost") });
const lookup = (_origin: unknown, _options: unknown, found: (...args: unknown[]) => void) =>
  found(null, [{ address: "127.0.0.1", family: 4, ttl: 1_000 }]);

export const INTERCEPTORS: readonly (readonly [
  keyof typeof Undici.interceptors,
  string,
  object,
  Run,
])[] = [
  ["retry", "after 429", RETRY, request("/throttled-once")],
  ["retry", "with fetch", RETRY, fetched("/throttled-once")],
  ["retry", "after 500", RETRY, request("/broken-once")],
  ["retry", "of a cut body", RETRY, request("/cut-once")],
  ["retry", "that is exhausted", RETRY, request("/throttled")],
  ["retry", "that does not throw", { ...RETRY, throwOnError: false }, request("/throttled-once")],
  ["redirect", "of a body", { maxRedirections: 1 }, request("/moved", () => ({ body: "a" }))],
  ["responseError", "of 404", {}, request("/missing")],
  ["responseError", "of 429", {}, request("/throttled-once")],
  ["dump", "within its limit", { maxSize: 10 }, request("/")],
  ["dump", "over its limit", { maxSize: 1 }, request("/")],
  ["decompress", "of gzip", {}, request("/gzip")],
  ["decompress", "with fetch", {}, fetched("/gzip")],
  [
    "cache",
    "of a second request",
    {},
    async (app) => [await cached(app), await fetched("/cached")(app)],
  ],
  ["deduplicate", "of two requests", {}, (app) => Promise.all([cached(app), cached(app)])],
  ["dns", "with a lookup", { lookup }, byName],
];

const PROGRESS = ["onBodySent", "onRequestSent", "onResponseStarted"];
/** The callbacks of a handler. The last three end a request. */
const CALLBACKS = [
  "onRequestStart",
  ...PROGRESS,
  "onResponseStart",
  "onResponseData",
  "onResponseEnd",
  "onRequestUpgrade",
  "onResponseError",
];

type Fault = "throws in" | "aborts in";

/** Resolves with the calls that ended the request, and any calls for the response after those. */
const faultyHandler =
  (fault: Fault, faulty: string): Run =>
  async ({ dispatcher, origin }) => {
    const calls: unknown[] = [];
    await new Promise<void>((resolve) => {
      let abort: ((reason: Error) => void) | undefined;
      const callback =
        (name: string) =>
        (...args: any[]) => {
          abort ??= (reason) => args[0].abort(reason);
          if (
            CALLBACKS.slice(-3).includes(name) ||
            (calls.length > 0 && !PROGRESS.includes(name))
          ) {
            calls.push(name.endsWith("Error") ? describeError(args.at(-1)) : name);
            resolve();
          }
          if (name.endsWith("Upgrade"))
            args
              .at(3)
              .on("error", () => {})
              .resume();
          if (name !== faulty) return true;
          if (fault === "throws in") throw OWN;
          return abort(OWN);
        };
      const handler = Object.fromEntries(CALLBACKS.map((name) => [name, callback(name)]));
      const form = faulty.endsWith("Upgrade")
        ? { method: "GET", upgrade: "test" }
        : { method: "POST", body: "a" };
      dispatcher.dispatch(
        { origin, path: faulty.endsWith("Error") ? "/cut-once" : "/", ...form },
        handler,
      );
    });
    await setImmediate();
    return calls;
  };

function handlers(fault: Fault): Scenario[] {
  // undici turns an exception of the error callback into an uncaught one.
  return (fault === "throws in" ? CALLBACKS.slice(0, -1) : CALLBACKS).map((name) => ({
    name: `a handler that ${fault} ${name}`,
    run: faultyHandler(fault, name),
  }));
}

export const SCENARIOS: readonly Scenario[] = [
  ...Object.entries(FORMS).map(([name, run]) => ({ name, run })),
  ...INTERCEPTORS.map(([name, detail, options, run]): Scenario => ({
    name: `${name} ${detail}`,
    interceptor: ({ interceptors }) =>
      (interceptors[name] as (options: object) => Interceptor)(options),
    run,
  })),
  { name: "an interceptor that edits headers", interceptor: () => addsHeader, run: request("/") },
  ...handlers("throws in"),
  ...handlers("aborts in"),
];
