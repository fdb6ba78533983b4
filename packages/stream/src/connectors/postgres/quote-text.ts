/** Returns an SQL literal. Replication connections and statements in messages have no parameters. */
export function quoteText(text: string): string {
  return `E'${text.replaceAll(/['\\]/g, "$&$&")}'`;
}
