import { type Dispatcher, errors } from "undici";

type Controller = Dispatcher.DispatchController;

/** The controller that the caller's handler receives. It spans all attempts of a request. */
export class CallerController implements Controller {
  rawHeaders: Required<Controller>["rawHeaders"] = null;
  rawTrailers: Required<Controller>["rawTrailers"] = null;
  aborted = false;
  paused = false;
  reason: Error | null = null;
  readonly #request: Pick<Controller, "abort">;
  #response: Controller | undefined;

  constructor(request: Pick<Controller, "abort">) {
    this.#request = request;
  }

  /** From now on, pauses and resumes the attempt whose response the caller receives. */
  attach(response: Controller): void {
    this.#response = response;
    if (this.paused) response.pause();
  }

  abort(reason: Error | undefined): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason ?? new errors.RequestAbortedError();
    this.#request.abort(this.reason);
  }

  pause(): void {
    this.paused = true;
    this.#response?.pause();
  }

  resume(): void {
    this.paused = false;
    this.#response?.resume();
  }
}
