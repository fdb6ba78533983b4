import { TimeoutError } from "@platformatic/kafka";
import { StreamError } from "../../base/stream-error.ts";
import { reasonOf } from "../shared/failures.ts";

/** An error of the client library. It may aggregate others. */
interface ClientError extends Error {
  readonly code?: string;
  /** The protocol's name for the error, such as `NOT_LEADER_OR_FOLLOWER`. */
  readonly apiId?: string;
  readonly canRetry?: boolean;
  readonly errors?: readonly ClientError[];
}

/** Another producer took over the transactional ID, or the broker revoked it after a timeout. */
const FENCED: readonly string[] = [
  "INVALID_PRODUCER_EPOCH",
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_ID_MAPPING",
];

/** The library does not retry this error, but a new topic takes time to reach every broker. */
const UNKNOWN_TOPIC = /^Unknown topic/;

/**
 * The broker threw an exception, as it does for a commit while it is fencing the producer. As after
 * a timeout, the outcome is unknown, and repeating the request reveals it.
 */
const BROKER_EXCEPTION = "UNKNOWN_SERVER_ERROR";

/** Remedies, by the text of the broker's or the library's error. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^Connection/, "Check that Kafka is running, and check the options brokers, tls and sasl"],
  [/^Unknown topic|^UNKNOWN_TOPIC_OR_PARTITION/, "Create the topic, or correct its name"],
  [/^INVALID_TOPIC/, "A topic name may contain only letters, digits, dots, _ and -"],
  [/^INVALID_TRANSACTION_TIMEOUT/, "Lower transactionTimeoutMs, or raise the brokers' maximum"],
  [/^UNKNOWN_SERVER_ERROR/, "The broker's log has the cause"],
  [/SASL/, "Check the option sasl"],
  [/AUTHORIZATION_FAILED/, "Grant this user the permission in the brokers' ACLs"],
];

/** Whether `error` contains one of the named protocol errors. */
export function hasProtocolError(error: unknown, names: readonly string[]): boolean {
  return leaves(error).some(({ apiId }) => names.includes(apiId ?? ""));
}

/** Whether a broker did not respond in time. The outcome of the request is then unknown. */
export function isTimeout(error: unknown): boolean {
  return leaves(error).some((leaf) => leaf instanceof TimeoutError);
}

/** Whether the same request may succeed later. */
export function isRetriable(error: unknown): boolean {
  return leaves(error).every(
    (leaf) =>
      leaf.canRetry ||
      isTimeout(leaf) ||
      leaf.apiId === BROKER_EXCEPTION ||
      UNKNOWN_TOPIC.test(leaf.message),
  );
}

/**
 * Converts the error of a request to a `StreamError`.
 *
 * @param action Completes the sentence "cannot ...".
 */
export function kafkaError(action: string, error: unknown): StreamError {
  if (error instanceof StreamError) return error;
  const reasons = [...new Set(leaves(error).map(describeLeaf))];
  const advice = ADVICE.find(([pattern]) => reasons.some((reason) => pattern.test(reason)));
  const message = `cannot ${action}: ${reasons.join(", ")}${advice ? `. ${advice[1]}` : ""}`;
  const code = hasProtocolError(error, FENCED) ? "fenced" : "unavailable";
  return new StreamError(code, message, { cause: error });
}

function describeLeaf({ apiId, message, cause }: ClientError): string {
  if (apiId !== undefined || cause === undefined) return apiId ?? reasonOf(message);
  const { code = "" } = Object(cause) as { readonly code?: string };
  // Users know system codes such as ECONNREFUSED, but not the library's codes.
  return `${reasonOf(message)} (${/^E[A-Z]+$/.test(code) ? code : reasonOf(cause)})`;
}

/** Flattens nested aggregate errors. */
function leaves(error: unknown): readonly ClientError[] {
  const { errors = [] } = error as ClientError;
  if (errors.length === 0) return [error as ClientError];
  return errors.flatMap((inner) => (inner ? leaves(inner) : []));
}
