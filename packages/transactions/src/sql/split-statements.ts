/** A lexer that knows just enough SQL to find where each statement of a string starts. */

export type Dialect = "postgres" | "mysql";

/** Lowercase words and single punctuation characters. Each quoted token appears as `'`. */
export type Tokens = readonly string[];

const WORD = /[\w\u0080-\uffff][\w$\u0080-\uffff]*/y;
const DOLLAR_QUOTE = /\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/iy;
/** Opens a comment whose content MySQL or MariaDB executes. */
const EXECUTABLE_COMMENT = /\/\*M?!\d*/y;
/** PostgreSQL joins two string constants that are separated by a line break. */
const STRING_CONTINUATION = /[ \t\f]*[\n\r]\s*'/y;
const LINE_END = { postgres: /[\n\r]/g, mysql: /\n/g };
/** The rest of these statements is irrelevant and may be large, so it is not collected. */
const DATA_STATEMENTS = new Set(["select", "insert", "update", "delete", "with"]);

/**
 * Splits `sql` at semicolons, and omits comments and empty statements. The `BEGIN ATOMIC` body of
 * a PostgreSQL function stays in its statement. Strings are read with the servers' default
 * settings: `standard_conforming_strings` on, `NO_BACKSLASH_ESCAPES` off.
 */
export function splitStatements(sql: string, dialect: Dialect): Tokens[] {
  const statements: Tokens[] = [];
  let tokens: string[] = [];
  let depth = 0;
  /** Inside a function body, the index at which the body's current statement starts. */
  let bodyStatement: number | undefined;
  for (const token of tokenize(sql, dialect)) {
    if (token === ";" && bodyStatement === undefined) {
      if (tokens.length > 0) statements.push(tokens);
      tokens = [];
      depth = 0;
      continue;
    }
    if (DATA_STATEMENTS.has(tokens[0] ?? "")) continue;
    if (token === "(") depth++;
    else if (token === ")") depth--;
    else if (token === ";") bodyStatement = tokens.length + 1;
    else if (token === "end" && bodyStatement === tokens.length) bodyStatement = undefined;
    else if (token === "atomic" && dialect === "postgres" && depth === 0 && opensBody(tokens)) {
      bodyStatement = tokens.length + 1;
    }
    tokens.push(token);
  }
  if (tokens.length > 0) statements.push(tokens);
  return statements;
}

function opensBody(tokens: Tokens): boolean {
  if (tokens.at(-1) !== "begin") return false;
  return /^create (?:or replace )?(?:function|procedure) /.test(tokens.slice(0, 5).join(" "));
}

function* tokenize(sql: string, dialect: Dialect): Generator<string> {
  const isMysql = dialect === "mysql";
  let isInExecutableComment = false;
  for (let at = 0; at < sql.length;) {
    const char = sql[at]!;
    if (char <= " ") {
      at++;
    } else if (startsLineComment(sql, at, isMysql)) {
      LINE_END[dialect].lastIndex = at;
      at = LINE_END[dialect].exec(sql)?.index ?? sql.length;
    } else if (sql.startsWith("/*", at)) {
      const opening = isMysql ? matchAt(EXECUTABLE_COMMENT, sql, at) : undefined;
      if (opening) isInExecutableComment = true;
      at = opening ? at + opening.length : endOfComment(sql, at, !isMysql);
    } else if (isInExecutableComment && sql.startsWith("*/", at)) {
      isInExecutableComment = false;
      at += 2;
    } else {
      const end = isMysql ? endOfMysqlQuote(sql, at) : endOfPostgresQuote(sql, at);
      const token = end === undefined ? (matchAt(WORD, sql, at) ?? char) : "'";
      at = end ?? at + token.length;
      yield token.toLowerCase();
    }
  }
}

function startsLineComment(sql: string, at: number, isMysql: boolean): boolean {
  if (!sql.startsWith("--", at)) return isMysql && sql[at] === "#";
  return !isMysql || (sql[at + 2] ?? " ") <= " ";
}

function endOfComment(sql: string, start: number, canNest: boolean): number {
  let depth = 1;
  for (let at = start + 2; at < sql.length; at++) {
    if (sql.startsWith("*/", at)) depth--;
    else if (canNest && sql.startsWith("/*", at)) depth++;
    else continue;
    at++;
    if (depth === 0) return at + 1;
  }
  return sql.length;
}

/** Returns undefined if no quoted token starts at `at`. */
function endOfMysqlQuote(sql: string, at: number): number | undefined {
  const char = sql[at];
  if (char !== "'" && char !== '"' && char !== "`") return undefined;
  return endOfQuote(sql, at, char !== "`");
}

/** Returns undefined if no quoted token starts at `at`. */
function endOfPostgresQuote(sql: string, at: number): number | undefined {
  const char = sql[at];
  if (char === "'" || char === '"') return endOfQuote(sql, at, false);
  if ((char === "e" || char === "E") && sql[at + 1] === "'") {
    let end = endOfQuote(sql, at + 1, true);
    for (let gap; (gap = matchAt(STRING_CONTINUATION, sql, end));) {
      end = endOfQuote(sql, end + gap.length - 1, true);
    }
    return end;
  }
  const tag = char === "$" ? matchAt(DOLLAR_QUOTE, sql, at) : undefined;
  if (tag === undefined) return undefined;
  const closing = sql.indexOf(tag, at + tag.length);
  return closing < 0 ? sql.length : closing + tag.length;
}

function endOfQuote(sql: string, start: number, hasEscapes: boolean): number {
  const quote = sql[start];
  for (let at = start + 1; at < sql.length; at++) {
    if (hasEscapes && sql[at] === "\\") at++;
    else if (sql[at] === quote && sql[++at] !== quote) return at;
  }
  return sql.length;
}

function matchAt(sticky: RegExp, sql: string, at: number): string | undefined {
  sticky.lastIndex = at;
  return sticky.exec(sql)?.[0];
}
