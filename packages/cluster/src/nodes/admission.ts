/** The result of a request to admit or change voters. `reason` explains a failure. */
export type Admission =
  | { readonly votes: true }
  | { readonly votes: false; readonly reason: string };
