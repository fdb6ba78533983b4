/** Recognizes the errors with which common clients report that a request got no final response. */
import { QuorateError } from "@quorate/runtime/errors";

/** The codes of Node.js, undici, axios, mysql2, PostgreSQL, Prisma and `withTimeout`. */
const CODE = new RegExp(
  "^(ECONN.+|E(HOST|NET)(DOWN|UNREACH)|ENETRESET|EPIPE|E(SOCKET)?TIMEDOUT|ENOTFOUND|EAI_AGAIN|" +
    "EADDRNOTAVAIL|ERR_(NETWORK|CANCELED|STREAM_PREMATURE_CLOSE|SOCKET_CLOSED.*)|" +
    "ERR_HTTP2_(GOAWAY_SESSION|SESSION_ERROR|STREAM_(ERROR|CANCEL))|UND_ERR_(SOCKET|.+_TIMEOUT)|" +
    "PROTOCOL_(CONNECTION_LOST|SEQUENCE_TIMEOUT)|08(00.|S01)|57P0[1-3]|P10(01|02|08|17)|timeout)$",
);
/** Applications use these words too, so they count only in Quorate's errors. */
const QUORATE_CODE =
  /^((outcome-)?unknown|unavailable|unreachable|connection-lost|stream-reset|protocol-violation|stopped)$/;
const NAME = /(Abort|Connection|Network|Timeout)Error$/;
/** The errors of `fetch` and `pg` that have no code. */
const MESSAGE = /^(fetch failed$|terminated$|Connection terminated|Query read timeout$)/;
const GRPC_MESSAGE = /^(4 DEADLINE_EXCEEDED|14 UNAVAILABLE):/;
/** A server or proxy that sends one of these does not report what became of the request. */
const HTTP_STATUS = /^(408|429|5\d\d)$/;
/** Errors that are examined, which also ends a cycle of causes. */
const MAX_ERRORS = 32;

/** Whether `thrown`, or one of its causes, is a network error, a timeout or a server's failure. */
export function leavesOutcomeUnknown(thrown: unknown): boolean {
  return hasCause(thrown, isUnknown);
}

/** Whether it has the status 409, which may mean that a request with its key is still running. */
export function mayBeInProgress(thrown: unknown): boolean {
  return hasCause(thrown, (error) => statusOf(error) === 409);
}

function hasCause(thrown: unknown, matches: (error: any) => boolean): boolean {
  const errors: any[] = [thrown];
  for (let at = 0; at < Math.min(errors.length, MAX_ERRORS); at++) {
    try {
      const error = errors[at];
      if (typeof error !== "object" || !error) continue;
      if (matches(error)) return true;
      errors.push(error.cause, ...(error instanceof AggregateError ? error.errors : []));
    } catch {
      // A getter has thrown, so this is no error of a known client.
    }
  }
  return false;
}

function isUnknown(error: any): boolean {
  const { code, name, message } = error;
  return (
    CODE.test(code) ||
    (error instanceof QuorateError && QUORATE_CODE.test(code)) ||
    [name, error.constructor?.name].some((each) => NAME.test(each)) ||
    [MESSAGE, GRPC_MESSAGE].some((pattern) => pattern.test(message)) ||
    HTTP_STATUS.test(String(statusOf(error)))
  );
}

function statusOf({ status, statusCode, response }: any): unknown {
  return status ?? statusCode ?? response?.status ?? response?.statusCode;
}
