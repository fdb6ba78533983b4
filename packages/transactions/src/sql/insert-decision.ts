/**
 * Maximum attempts to insert a decision while other processes keep writing and removing its key.
 */
const MAX_INSERTS = 10;

/** The statements of a SQL decision store for one decision. */
export interface DecisionStatements {
  insert(): Promise<unknown>;
  /** Returns the decision that made `insert` fail. Throws if `error` is not a duplicate key. */
  findEarlier(error: unknown): Promise<string | undefined>;
}

/**
 * Inserts `decision`, and returns it or the earlier one. Inserts again if the earlier one was
 * removed before it could be read, as happens to the open record of a saga that ends.
 */
export async function insertDecision(
  decision: string,
  statements: DecisionStatements,
): Promise<string> {
  for (let inserts = 1; ; inserts++) {
    try {
      await statements.insert();
      return decision;
    } catch (error) {
      const earlier = await statements.findEarlier(error);
      if (earlier !== undefined) return earlier;
      if (inserts === MAX_INSERTS) throw error;
    }
  }
}
