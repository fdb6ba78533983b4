// Public types refer to this one, so its file must not import the types of the AWS SDK.

/** Identifies the content of an object, as it was listed. */
export interface ObjectVersion {
  readonly bytes: number;
  readonly etag: string;
}
