import { messageOf } from "@quorate/runtime/options/internal";
import type { FileTree } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { bucketNamed, s3PathOf } from "./buckets.ts";
import { BucketListing } from "./listing.ts";
import type { ObjectVersion } from "./object-version.ts";

/** The objects that some `s3://` paths may match, as they were listed. Paths are whole URLs. */
export class S3Disk implements FileTree {
  readonly #listings: ReadonlyMap<string, BucketListing>;

  private constructor(listings: ReadonlyMap<string, BucketListing>) {
    this.#listings = listings;
  }

  /** Ignores the paths of other schemes. @throws {MapReduceError} `invalid-input`. */
  static async listing(paths: readonly string[], signal: AbortSignal | undefined): Promise<S3Disk> {
    const wanted = paths.flatMap((path) => s3PathOf(path) ?? []);
    const listings = new Map<string, BucketListing>();
    for (const name of new Set(wanted.map(({ bucket }) => bucket))) {
      const patterns = wanted.filter(({ bucket }) => bucket === name).map(({ key }) => key);
      try {
        listings.set(name, await BucketListing.of(name, bucketNamed(name, signal), patterns));
      } catch (cause) {
        const message = `cannot list the input on S3: ${messageOf(cause)}`;
        throw new MapReduceError("invalid-input", message, { cause });
      }
    }
    return new S3Disk(listings);
  }

  exists(url: string): boolean {
    return this.#ask(url, (listing, path) => listing.exists(path)) ?? false;
  }

  isDirectory(url: string): boolean {
    return this.#ask(url, (listing, path) => listing.isDirectory(path)) ?? false;
  }

  list(url: string): string[] {
    return this.#ask(url, (listing, path) => listing.list(path))!;
  }

  versionOf(url: string): ObjectVersion {
    const { bytes, etag } = this.#ask(url, (listing, path) => listing.object(path))!;
    if (etag === undefined) throw new Error("the server listed it without an ETag");
    return { bytes, etag };
  }

  #ask<T>(url: string, ask: (listing: BucketListing, path: string) => T): T | undefined {
    const bucket = s3PathOf(url)?.bucket;
    const listing = bucket === undefined ? undefined : this.#listings.get(bucket);
    return listing && ask(listing, url.slice(`s3://${bucket}`.length));
  }
}
