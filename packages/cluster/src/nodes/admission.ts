/**
 * The result of a request to admit or change voters. `reason` explains a failure.
 *
 * @internal
 */
export type Admission =
  | { readonly votes: true }
  | { readonly votes: false; readonly reason: string };
