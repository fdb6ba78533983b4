import { is, type Rule, secret } from "../options/index.ts";
import { validate } from "./s3-error.ts";

/** The credentials that sign requests. */
export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Required for temporary credentials. */
  readonly sessionToken?: string;
}

const CREDENTIAL: Rule = secret({
  expected: "a string of printable ASCII without spaces",
  accepts: (value: unknown) => typeof value === "string" && /^[!-~]+$/.test(value),
});

/** Validates credentials before they go into headers, for example against a trailing newline. */
export function validCredentials(credentials: S3Credentials): S3Credentials {
  validate.argument("credentials", credentials, secret(is.object()));
  const { accessKeyId, secretAccessKey, sessionToken } = credentials;
  validate.argument("credentials.accessKeyId", accessKeyId, CREDENTIAL);
  validate.argument("credentials.secretAccessKey", secretAccessKey, CREDENTIAL);
  if (sessionToken !== undefined) {
    validate.argument("credentials.sessionToken", sessionToken, CREDENTIAL);
  }
  return credentials;
}
