import { is, messageOf, type Rule, secret } from "../options/index.ts";
import { S3Error, validate } from "./s3-error.ts";
import type { S3Credentials } from "./signature.ts";

type Provider = () => Promise<S3Credentials>;

/** Imports `@aws-sdk/credential-provider-node`, which is an optional peer of the calling package. */
export type LoadProvider = () => Promise<{
  readonly defaultProvider: (init: { parentClientConfig: { region: string } }) => Provider;
}>;

const CREDENTIAL: Rule = secret({
  expected: "a string of printable ASCII without spaces",
  accepts: (value: unknown) => typeof value === "string" && /^[!-~]+$/.test(value),
});

/**
 * Returns a function that gets credentials from the AWS SDK's default provider chain, which caches
 * and renews them. The SDK is loaded on the first call.
 */
export function awsCredentials(region: string, load: LoadProvider): Provider {
  let loading: Promise<Provider> | undefined;
  return async () => {
    const provider = await (loading ??= loadProvider(region, load));
    try {
      return await provider();
    } catch (cause) {
      const advice = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";
      const message = `found no S3 credentials (${messageOf(cause)}): ${advice}`;
      throw new S3Error("refused", message, { cause });
    }
  };
}

async function loadProvider(region: string, load: LoadProvider): Promise<Provider> {
  try {
    const { defaultProvider } = await load();
    // The provider needs a region when it assumes a role.
    return defaultProvider({ parentClientConfig: { region } });
  } catch (cause) {
    const message =
      "no S3 credentials were given: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or install " +
      "@aws-sdk/credential-provider-node to use a profile or a role";
    throw new S3Error("invalid-option", message, { cause });
  }
}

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
