import type { Duplex } from "node:stream";
import { type Dispatcher, util } from "undici";
import type { ParsedHeaders, RawHandler, RawHeaders } from "./raw-handler.ts";

/** Adapts a handler with undici's controller interface to `RawHandler`. */
export class ModernHandler implements RawHandler {
  readonly #handler: Dispatcher.DispatchHandler & Pick<RawHandler, "onRequestSent">;
  #controller: Controller | undefined;

  constructor(handler: Dispatcher.DispatchHandler) {
    this.#handler = handler;
  }

  onConnect(abort: (reason?: Error) => void, context?: unknown): void {
    this.#controller = new Controller(abort);
    this.#handler.onRequestStart?.(this.#controller, context);
  }

  onHeaders(
    status: number,
    headers: RawHeaders,
    resume: () => void,
    statusText: string,
    parsed?: ParsedHeaders,
  ): boolean {
    const controller = this.#requireController();
    controller.setResume(resume);
    controller.rawHeaders = headers as Buffer[];
    this.#handler.onResponseStart?.(
      controller,
      status,
      parsed ?? parseHeaders(headers),
      statusText,
    );
    return !controller.paused;
  }

  onData(chunk: Buffer): boolean {
    const controller = this.#requireController();
    this.#handler.onResponseData?.(controller, chunk);
    return !controller.paused;
  }

  onComplete(trailers: RawHeaders | null, parsed?: ParsedHeaders): void {
    const controller = this.#requireController();
    controller.rawTrailers = trailers as Buffer[] | null;
    this.#handler.onResponseEnd?.(controller, parsed ?? parseHeaders(trailers ?? []));
  }

  onError(error: Error): void {
    // A request to an external host can fail before it has a connection.
    this.#handler.onResponseError?.(this.#controller ?? new Controller(() => {}), error);
  }

  onUpgrade(
    status: number,
    headers: RawHeaders | null,
    socket: Duplex,
    parsed?: ParsedHeaders,
  ): void {
    const controller = this.#requireController();
    controller.rawHeaders = headers as Buffer[] | null;
    this.#handler.onRequestUpgrade?.(
      controller,
      status,
      parsed ?? parseHeaders(headers ?? []),
      socket,
    );
  }

  onBodySent(chunk: unknown, total?: number): void {
    (this.#handler as Partial<RawHandler>).onBodySent?.(chunk, total);
  }

  onRequestSent(): void {
    this.#handler.onRequestSent?.();
  }

  onResponseStarted(): void {
    this.#handler.onResponseStarted?.();
  }

  #requireController(): Controller {
    if (!this.#controller) throw new Error("a response arrived before the request started");
    return this.#controller;
  }
}

class Controller implements Dispatcher.DispatchController {
  rawHeaders: Buffer[] | null = null;
  rawTrailers: Buffer[] | null = null;
  aborted = false;
  paused = false;
  reason: Error | null = null;
  readonly #abort: (reason?: Error) => void;
  #resume: (() => void) | undefined;

  constructor(abort: (reason?: Error) => void) {
    this.#abort = abort;
  }

  setResume(resume: () => void): void {
    this.#resume = resume;
  }

  abort(reason: Error): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    this.#abort(reason);
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    this.#resume?.();
  }
}

function parseHeaders(headers: RawHeaders): Record<string, string | string[]> {
  return util.parseHeaders(headers as Buffer[]);
}
