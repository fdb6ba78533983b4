import { type Dialect, splitStatements, type Tokens } from "./split-statements.ts";

/** From the weakest to the strongest. */
export const ISOLATION_LEVELS = [
  "read uncommitted",
  "read committed",
  "repeatable read",
  "serializable",
] as const;

export type IsolationLevel = (typeof ISOLATION_LEVELS)[number];

/** The characteristics that `BEGIN` or `SET TRANSACTION` requests. */
export interface TransactionModes {
  readonly isolation?: IsolationLevel;
  readonly isReadOnly?: boolean;
}

/**
 * The effect of a query string on the transaction in which it runs. `savepoint` releases, or rolls
 * back to, one of the application's own savepoints.
 */
export type Statement =
  | { readonly kind: "ordinary" | "savepoint" | "commit" | "rollback" }
  | { readonly kind: "begin" | "set-transaction"; readonly modes: TransactionModes }
  | { readonly kind: "forbidden"; readonly reason: string };

const ORDINARY: Statement = { kind: "ordinary" };
const DATA_STATEMENT = /^\s*(?:select|insert|update|delete|with)\s/i;
/** No transaction control statement has more tokens. */
const MAX_CONTROL_TOKENS = 32;

const BEGIN = /^(?:begin(?: work| transaction)?|start transaction)(?= |$)/;
const END = /^(?:commit|end|rollback|abort)(?: work| transaction)?(?= |$)/;
const MODE =
  /^ (?:,|isolation level (serializable|repeatable read|read (?:un)?committed)|read (only|write)|not deferrable)/;

const MYSQL_IMPLICIT_COMMIT = new RegExp(
  "^(?:(?:create|drop)(?! (?:or replace )?temporary | prepare )|alter|rename|truncate(?! \\()" +
    "|grant|revoke|lock|flush|reset|optimize|repair|check|install|uninstall|change|stop" +
    "|analyze(?= (?:local |no_write_to_binlog )?tables? )|(?:cache|load) index|set password" +
    "|start (?:slave|replica|all))(?= )",
);
/** MariaDB runs these outside stored programs too. The last alternative is a label. */
const MYSQL_COMPOUND =
  /^(?:begin not atomic|if|case|loop|while|repeat|for|declare|set statement|\S+ :) /;
/** In a compound statement, another statement can start after each of these. */
const MYSQL_BLOCK_START = / (?:begin(?: not atomic)?|then|else|do|loop|repeat|for) /;

/** Classifies a query string, which may hold several statements. */
export function classifyStatement(sql: string, dialect: Dialect): Statement {
  if (DATA_STATEMENT.test(sql) && !sql.includes(";")) return ORDINARY;
  const statements = splitStatements(sql, dialect);
  if (dialect === "mysql" && statements.some((tokens) => MYSQL_COMPOUND.test(headOf(tokens)))) {
    const parts = statements.flatMap((tokens) => splitBlocks(tokens));
    return classifySeveral(parts.map((tokens) => classifyOne(tokens, dialect)));
  }
  const classified = statements.map((tokens) => classifyOne(tokens, dialect));
  return classified.length === 1 ? classified[0]! : classifySeveral(classified);
}

function splitBlocks(tokens: Tokens): Tokens[] {
  const parts = ` ${tokens.join("  ")} `.replaceAll("begin  not  atomic", "begin");
  return parts.split(MYSQL_BLOCK_START).map((part) => part.trim().split(/ +/));
}

function classifySeveral(statements: readonly Statement[]): Statement {
  let result = ORDINARY;
  for (const statement of statements) {
    const { kind } = statement;
    if (kind === "forbidden") return statement;
    if (kind === "savepoint") result = statement;
    if (kind === "begin" || kind === "commit" || kind === "rollback") {
      return forbidden(`${kind.toUpperCase()} must be sent as a query of its own`);
    }
  }
  return result;
}

function classifyOne(tokens: Tokens, dialect: Dialect): Statement {
  const head = headOf(tokens);
  if (dialect === "mysql") {
    if (tokens[0] === "end") return ORDINARY;
    if (tokens[0] === "xa" && tokens[1] !== "recover") {
      return forbidden("XA statements are reserved for the coordinator");
    }
    if (setsAutocommit(tokens)) return forbidden("SET autocommit can commit implicitly");
    const command = MYSQL_IMPLICIT_COMMIT.exec(head)?.[0];
    if (command) return forbidden(`${command.toUpperCase()} commits implicitly`);
  }
  if (/^(?:release|rollback(?: work| transaction)? to) /.test(head)) return { kind: "savepoint" };
  if (/^(?:prepare transaction(?! as | \()|(?:commit|rollback) prepared) /.test(head)) {
    const command = tokens.slice(0, 2).join(" ").toUpperCase();
    return forbidden(`${command} is reserved for the coordinator`);
  }
  const begin = BEGIN.exec(head)?.[0];
  if (begin) {
    const modes = parseModes(head.slice(begin.length));
    return modes ? { kind: "begin", modes } : unsupported(head);
  }
  const end = END.exec(head)?.[0];
  if (end) {
    if (!/^(?: and no chain)?(?: no release)?$/.test(head.slice(end.length))) {
      return unsupported(head);
    }
    return { kind: tokens[0] === "commit" || tokens[0] === "end" ? "commit" : "rollback" };
  }
  const set = /^set (?:local )?transaction(?= )/.exec(head)?.[0];
  const modes = set && parseModes(head.slice(set.length));
  return modes ? { kind: "set-transaction", modes } : ORDINARY;
}

function setsAutocommit(tokens: Tokens): boolean {
  if (tokens[0] !== "set") return false;
  return /(?:^set|,) (?:@ @ )?(?:(?:session|local) (?:\. )?)?autocommit /.test(tokens.join(" "));
}

/** Returns undefined if a savepoint cannot provide one of the modes. */
function parseModes(text: string): TransactionModes | undefined {
  let modes: TransactionModes = {};
  for (let rest = text; rest !== "";) {
    const match = MODE.exec(rest);
    if (!match) return undefined;
    const [mode, isolation, access] = match;
    if (isolation) modes = { ...modes, isolation: isolation as IsolationLevel };
    if (access) modes = { ...modes, isReadOnly: access === "only" };
    rest = rest.slice(mode.length);
  }
  return modes;
}

function headOf(tokens: Tokens): string {
  return tokens.slice(0, MAX_CONTROL_TOKENS).join(" ");
}

function unsupported(head: string): Statement {
  return forbidden(`${head.toUpperCase()} has no equivalent as a savepoint`);
}

function forbidden(reason: string): Statement {
  return { kind: "forbidden", reason };
}
