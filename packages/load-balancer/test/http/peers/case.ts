import type { ClientScript, Observed } from "./client.ts";
import type { Reaction } from "./endpoint.ts";
import { fields, isFinal, statusOf } from "./message.ts";

/** One exchange through a proxy, with its expected result. */
export interface Case {
  /** The requirement that the case checks. */
  readonly title: string;
  /** Distinguishes the cases of one requirement. */
  readonly request: string;
  readonly client: ClientScript;
  readonly reaction: Reaction;
  /** Reduces the exchange to a short string, which is compared with `expected`. */
  readonly summarize: (observed: Observed) => string;
  readonly expected: string;
}

/** The endpoint's default response. */
export const OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

/** Summarizes the final responses. Long bodies, such as a proxy's error page, are omitted. */
export function finalResponses({ responses, hung }: Observed): string {
  const summaries = responses.filter(isFinal).map((one) => {
    const body = one.body.length <= 10 && one.body !== "" ? ` ${one.body}` : "";
    return `${statusOf(one)}${body}${one.isComplete ? "" : ", truncated"}`;
  });
  if (hung) summaries.push("hangs");
  return summaries.length === 0 ? "closed" : summaries.join(", ");
}

/** Summarizes the responses, and the methods and bodies that the endpoint received. */
export function responsesAndRequests(observed: Observed): string {
  const received = observed.requests.map(({ start, body, isComplete }) =>
    [start.split(" ")[0], body, ...(isComplete ? [] : ["partial"])].filter(Boolean).join(" "),
  );
  return `${finalResponses(observed)} to ${received.join(", ") || "nothing"}`;
}

/** Reports a header that the endpoint received. */
export const requestHeader =
  (name: string) =>
  ({ requests: [request] }: Observed): string =>
    request ? fields(request, name).join(" & ") || "none" : "nothing";

/** Reports a header that the client received. */
export const responseHeader =
  (name: string) =>
  ({ responses }: Observed): string => {
    const final = responses.find(isFinal);
    return final ? fields(final, name).join(" & ") || "none" : "nothing";
  };

/** Reports the path and Host that the endpoint received. */
export const target = ({ requests: [request] }: Observed): string =>
  request ? `${request.start.split(" ")[1]} at ${fields(request, "host").join()}` : "not forwarded";

/** Lists all statuses, including informational ones. */
export const statuses = ({ responses }: Observed): string =>
  responses.map(statusOf).join(", ") || "closed";

export const HANDLED = "rejected or corrected";

/** Reports `HANDLED` if the proxy rejected or corrected the message, or else the actual result. */
export const rejectedOr =
  (summarize: (observed: Observed) => string, corrected: string) =>
  (observed: Observed): string =>
    /^[45]/.test(finalResponses(observed)) || summarize(observed) === corrected
      ? HANDLED
      : summarize(observed);

/** Reports whether the endpoint received a header line, given in lower case. */
export const hasLine =
  (line: string) =>
  ({ requests: [request] }: Observed): string =>
    request?.lines.some((one) => one.trim().toLowerCase() === line) ? "present" : "absent";
