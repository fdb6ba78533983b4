import { messageOf } from "@quorate/runtime/options";
import { KvError } from "../kv-error.ts";
import type { S3Credentials } from "./s3-signature.ts";

type Provider = () => Promise<S3Credentials>;

/**
 * Returns a function that gets credentials from the AWS SDK's default provider chain, which caches
 * and renews them. The SDK is an optional dependency, and is loaded on the first call.
 */
export function awsCredentials(region: string): Provider {
  let loading: Promise<Provider> | undefined;
  return async () => {
    const provider = await (loading ??= loadProvider(region));
    try {
      return await provider();
    } catch (cause) {
      const advice = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";
      const message = `found no S3 credentials (${messageOf(cause)}): ${advice}`;
      throw new KvError("refused", message, { cause });
    }
  };
}

async function loadProvider(region: string): Promise<Provider> {
  try {
    const { defaultProvider } = await import("@aws-sdk/credential-provider-node");
    // The provider needs a region when it assumes a role.
    return defaultProvider({ parentClientConfig: { region } });
  } catch (cause) {
    const message =
      "no S3 credentials were given: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (or pass " +
      "them as `credentials` to s3Objects), or install @aws-sdk/credential-provider-node to use " +
      "a profile or a role";
    throw new KvError("invalid-option", message, { cause });
  }
}
