import type { Duplex } from "node:stream";
import { type Dispatcher, util } from "undici";
import type { RawHandler, RawHeaders } from "./raw-handler.ts";

/**
 * Adapts the caller's handler to `RawHandler`. A handler that already implements it is returned
 * unchanged. That includes the wrapper that `compose` adds, which implements both interfaces.
 */
export function rawHandler(handler: Dispatcher.DispatchHandler): RawHandler {
  return handler.onConnect ? (handler as RawHandler) : new ModernHandler(handler);
}

class ModernHandler implements RawHandler {
  readonly #handler: Dispatcher.DispatchHandler;
  #controller: Controller | undefined;

  constructor(handler: Dispatcher.DispatchHandler) {
    this.#handler = handler;
  }

  onConnect(abort: (reason?: Error) => void, context?: unknown): void {
    this.#controller = new Controller(abort);
    this.#handler.onRequestStart?.(this.#controller, context);
  }

  onHeaders(status: number, headers: RawHeaders, resume: () => void, statusText: string): boolean {
    const controller = this.#requireController();
    controller.setResume(resume);
    controller.rawHeaders = headers as Buffer[];
    this.#handler.onResponseStart?.(controller, status, parseHeaders(headers), statusText);
    return !controller.paused;
  }

  onData(chunk: Buffer): boolean {
    const controller = this.#requireController();
    this.#handler.onResponseData?.(controller, chunk);
    return !controller.paused;
  }

  onComplete(trailers: RawHeaders | null): void {
    const controller = this.#requireController();
    controller.rawTrailers = trailers as Buffer[] | null;
    this.#handler.onResponseEnd?.(controller, parseHeaders(trailers ?? []));
  }

  onError(error: Error): void {
    // A request to an external host can fail before it has a connection.
    this.#handler.onResponseError?.(this.#controller ?? new Controller(() => {}), error);
  }

  onUpgrade(status: number, headers: RawHeaders | null, socket: Duplex): void {
    const controller = this.#requireController();
    controller.rawHeaders = headers as Buffer[] | null;
    this.#handler.onRequestUpgrade?.(controller, status, parseHeaders(headers ?? []), socket);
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
