import type { Duplex } from "node:stream";
import type { Dispatcher } from "undici";
import type { ParsedHeaders, RawHandler, RawHeaders } from "./raw-handler.ts";

type Controller = Dispatcher.DispatchController;

/**
 * Gives a `RawHandler` the controller interface, which undici 7 and 8 both accept. It keeps the older
 * interface too, because an interceptor written for undici 7 may call either.
 */
export class DualHandler implements Dispatcher.DispatchHandler {
  readonly #handler: RawHandler;
  readonly #readsParsed: boolean;

  /**
   * @param readsParsed Whether `handler` takes the parsed headers, which have the changes of
   * interceptors. If not, the raw list is rebuilt from them, so that it has those changes too.
   */
  constructor(handler: RawHandler, readsParsed: boolean) {
    this.#readsParsed = readsParsed;
    this.#handler = handler;
  }

  onRequestStart(controller: Controller, context: unknown): void {
    this.#handler.onConnect((reason) => controller.abort(reason as Error), context);
  }

  onResponseStart(
    controller: Controller,
    status: number,
    headers: ParsedHeaders,
    statusText = "",
  ): void {
    const raw = this.#raw(controller?.rawHeaders, headers);
    const resume = (): void => controller.resume();
    if (this.#handler.onHeaders(status, raw, resume, statusText, headers) === false)
      controller.pause();
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    if (this.#handler.onData(chunk) === false) controller.pause();
  }

  onResponseEnd(controller: Controller, trailers: ParsedHeaders): void {
    this.#handler.onComplete(this.#raw(controller?.rawTrailers, trailers), trailers);
  }

  onResponseError(_controller: Controller, error: Error): void {
    this.#handler.onError(error);
  }

  onRequestUpgrade(
    controller: Controller,
    status: number,
    headers: ParsedHeaders,
    socket: Duplex,
  ): void {
    this.#handler.onUpgrade?.(status, this.#raw(controller?.rawHeaders, headers), socket, headers);
  }

  onBodySent(chunk: unknown, total?: number): void {
    this.#handler.onBodySent?.(chunk, total);
  }

  onRequestSent(): void {
    this.#handler.onRequestSent?.();
  }

  onResponseStarted(): void {
    this.#handler.onResponseStarted?.();
  }

  onConnect(abort: (reason?: Error) => void, context?: unknown): void {
    this.#handler.onConnect(abort, context);
  }

  onHeaders(status: number, headers: RawHeaders, resume: () => void, statusText: string): boolean {
    return this.#handler.onHeaders(status, headers, resume, statusText) !== false;
  }

  onData(chunk: Buffer): boolean {
    return this.#handler.onData(chunk) !== false;
  }

  onComplete(trailers: RawHeaders | null): void {
    this.#handler.onComplete(trailers);
  }

  onError(error: Error): void {
    this.#handler.onError(error);
  }

  onUpgrade(status: number, headers: RawHeaders | null, socket: Duplex): void {
    this.#handler.onUpgrade?.(status, headers, socket);
  }

  /** There is no raw list with HTTP/2 on undici 8, or if an interceptor has created the response. */
  #raw(raw: unknown, parsed: ParsedHeaders): RawHeaders {
    return this.#readsParsed && Array.isArray(raw) && raw.length > 0 ? raw : toRawHeaders(parsed);
  }
}

function toRawHeaders(parsed: ParsedHeaders | undefined): RawHeaders {
  const list: Buffer[] = [];
  for (const name in parsed) {
    for (const value of [parsed[name] ?? []].flat() as unknown[]) {
      list.push(Buffer.from(name, "latin1"), Buffer.from(String(value), "latin1"));
    }
  }
  return list;
}
