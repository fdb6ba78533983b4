// This file has no public export, whose declarations would need the types of the AWS SDK.
import type { LoadSdk } from "@quorate/runtime/s3/internal";

export const loadSdk: LoadSdk = async () => {
  // Bundlers accept a missing optional dependency only inside `try`.
  try {
    return await import("@aws-sdk/client-s3");
  } catch (cause) {
    throw new Error("cannot load @aws-sdk/client-s3", { cause });
  }
};
