import { messageOf } from "@quorate/runtime/options/internal";

/** The user and password of a URL, or of a gRPC target such as `dns:user:password@host`. */
const URL_CREDENTIALS = /(?<=:\/\/|\bdns:)\S*@/g;
/** Redis repeats the arguments of a command that it does not know, even of `HELLO` and `AUTH`. */
const REPEATED_ARGUMENTS = /, with args beginning with:.*/s;

/** Returns the message of a database client's error, without credentials. */
export function describeClientError(error: unknown): string {
  return withNestedErrors(error).replaceAll(URL_CREDENTIALS, "").replace(REPEATED_ARGUMENTS, "");
}

function withNestedErrors(error: unknown): string {
  const { message, errors, lastNodeError } = Object(error) as Record<string, unknown>;
  // Node.js fails with an `AggregateError` without a message if a host has several addresses.
  if (!message && Array.isArray(errors)) return errors.map(messageOf).join(", ");
  // The `Cluster` of ioredis has the reason in this property.
  return lastNodeError
    ? `${messageOf(error)} ${withNestedErrors(lastNodeError)}`
    : messageOf(error);
}
