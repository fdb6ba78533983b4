import { is, type Rule, secret } from "@quorate/runtime/options";

/** Marked as secret because a connection string is often passed by mistake. */
export const POOL: Rule = secret(is.object("a pg.Pool", ["connect"]));

export const TABLE_NAME: Rule = {
  expected: "a table name that needs no quotes",
  accepts: (value) => typeof value === "string" && /^[a-z_][a-z0-9_.]*$/i.test(value),
};
