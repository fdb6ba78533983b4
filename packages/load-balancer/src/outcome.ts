/**
 * The outcome of a request. Use `cancelled` if the caller aborted or a hedge won. It counts as
 * neither a success nor a failure, and its duration is a lower bound on the endpoint's latency.
 */
export type Outcome =
  | {
      readonly kind: "success";
      /** The HTTP status. From 400, it marks a rejection, whose speed does not attract requests. */
      readonly status?: number;
      /** The connection became a WebSocket or tunnel, so its lifetime is not a latency. */
      readonly upgraded?: true;
    }
  | {
      readonly kind: "failure";
      /**
       * - `connect`: nothing was sent, so a retry is safe even if the request is not idempotent.
       * - `timeout`: the response did not arrive in time.
       * - `reset`: the connection broke after the request may have been sent.
       * - `status`: the response reports a server error (5xx).
       * - `error`: any other failure.
       */
      readonly reason: "connect" | "timeout" | "reset" | "status" | "error";
      /** The HTTP status. 503 marks the endpoint as unavailable, which ejects it only briefly. */
      readonly status?: number;
    }
  | { readonly kind: "cancelled" };

/** A shared success outcome, which saves an allocation per request. */
export const SUCCESS: Outcome = { kind: "success" };
/** A shared cancelled outcome. */
export const CANCELLED: Outcome = { kind: "cancelled" };
