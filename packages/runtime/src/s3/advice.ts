/** The remedies for permanent errors. They name the settings of the entry point that was called. */
export interface Advice {
  readonly region: string;
  readonly bucket: string;
  readonly endpoint: string;
  readonly addressing: string;
  readonly keyId: string;
  readonly secret: string;
  readonly expired: string;
  readonly denied: string;
}

const PERMISSIONS =
  "Grant the key permission to list the bucket and to get, put and delete its objects";

/** For a bucket that is configured by options. */
export const OPTION_ADVICE: Advice = {
  region: "Set `region` and `endpoint` to those of the bucket",
  bucket: "Create the bucket first, or check `bucket` and `endpoint`",
  endpoint: "Check that `endpoint` is an S3 server",
  addressing: 'Set `addressing` to "virtual-hosted"',
  keyId: "Check that `accessKeyId` is correct and belongs to this server",
  secret: "Check `secretAccessKey`",
  expired: "The credentials are no longer valid; pass a function that renews them",
  denied: PERMISSIONS,
};

/** For a bucket that is configured by environment variables. */
export const VARIABLE_ADVICE: Advice = {
  region: "Set AWS_REGION, and AWS_ENDPOINT_URL if you use it, to those of the bucket",
  bucket: "Create the bucket first, or check its name and AWS_ENDPOINT_URL",
  endpoint: "Check that AWS_ENDPOINT_URL is an S3 server",
  addressing: 'Set QUORATE_S3_ADDRESSING to "virtual-hosted"',
  keyId: "Check that AWS_ACCESS_KEY_ID is correct and belongs to the server in AWS_ENDPOINT_URL",
  secret: "Check AWS_SECRET_ACCESS_KEY",
  expired:
    "The credentials are no longer valid; renew AWS_SESSION_TOKEN and its key, or use AWS_PROFILE or a role",
  denied: `${PERMISSIONS}, or choose another with AWS_ACCESS_KEY_ID or AWS_PROFILE`,
};

const SETTINGS: ReadonlyMap<string, keyof Advice> = new Map([
  ["AccessDenied", "denied"],
  ["AllAccessDisabled", "denied"],
  ["AuthorizationHeaderMalformed", "region"],
  ["ExpiredToken", "expired"],
  ["IllegalLocationConstraintException", "region"],
  ["InvalidAccessKeyId", "keyId"],
  ["InvalidToken", "expired"],
  ["NoSuchBucket", "bucket"],
  ["PathStyleDomainForbidden", "addressing"],
  ["PermanentRedirect", "region"],
  ["SecondLevelDomainForbidden", "addressing"],
  ["SignatureDoesNotMatch", "secret"],
  ["TemporaryRedirect", "region"],
]);

/** Whether the server's error code means that the bucket is in another region. */
export function isOtherRegion(reason: string): boolean {
  return SETTINGS.get(reason) === "region";
}

/** Returns the advice for the server's error code, if the user has to act. */
export function adviceFor(reason: string, advice: Advice): string | undefined {
  if (reason === "RequestTimeTooSkewed") return "Set the clock of this machine";
  const setting = SETTINGS.get(reason);
  return setting && advice[setting];
}
