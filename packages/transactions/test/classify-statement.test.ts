import { describe, expect, it } from "vitest";
import { classifyStatement } from "../src/sql/classify-statement.ts";

const BOTH = {
  ordinary: [
    "",
    "select 1",
    "select 1;",
    "select 'a; commit'",
    "select 'it''s; commit'",
    'select 1 as "a; commit"',
    "select 1 -- ; commit",
    "select 1 /* ; commit */",
    "select case when true then 1 end; select 2",
    "savepoint a",
    "commit_log()",
    "set transaction snapshot '1'",
  ],
  begin: ["begin", "BEGIN;", " begin work ;; ", "/* x */ START\nTRANSACTION", "-- x\nbegin"],
  commit: ["commit", "COMMIT WORK;", "commit and no chain", "commit/**/", ";commit"],
  rollback: ["rollback", "ROLLBACK WORK AND NO CHAIN"],
  savepoint: ["rollback to a", "rollback work to savepoint a", "select 1; release savepoint a"],
  forbidden: [
    "commit and chain",
    "rollback and chain",
    "select 1; commit",
    "begin; select 1",
    "select ';'; rollback; select 1",
    "select 1 -- x\n; commit",
  ],
};

const POSTGRES = {
  ordinary: [
    "select $$; commit$$",
    "do $a$ begin perform $$; commit $$; end $a$",
    String.raw`select E'\'; commit'`,
    `select e'a'\n'\\'; commit'`,
    "select 1 /* /* */ ; commit */",
    "create function f() returns int begin atomic select case when true then 1 end; end",
    "create or replace procedure p() begin atomic end; select 1",
    "prepare transaction as select 1",
    "truncate t",
  ],
  commit: ["end", "END TRANSACTION", "-- x\rcommit"],
  rollback: ["abort"],
  forbidden: [
    "prepare transaction 'x'",
    "commit prepared 'x'",
    "begin deferrable",
    String.raw`select '\'; commit`,
    String.raw`select date'\'; commit`,
    "select 1 as a$$; commit; select 1 as b$$",
    "select $1; end",
    "select 1 # 2; commit",
    "create function f() returns int begin atomic select 1; end; end",
    "create function f(begin atomic) returns int return 1; commit",
    "select begin atomic from t; commit",
  ],
};

const MYSQL = {
  ordinary: [
    String.raw`select 'a\'; commit'`,
    "select 1 as `a; commit`",
    "select 1 # ; commit",
    "create temporary table t (a int)",
    "drop temporary table t",
    "set @autocommit = @@autocommit + 1",
    "analyze select 1",
    "begin not atomic select 1; begin select 2; end; end",
    "if 1 then begin select 1; end; end if",
  ],
  commit: ["/*! commit */", "/*!50000 COMMIT*/", "/*M!100100 commit */", "/* /* */ commit"],
  forbidden: [
    "xa end 'x'",
    "commit release",
    "start transaction with consistent snapshot",
    "select 1--1; commit",
    "select 1 /*! ; commit */",
    "truncate t",
    "create table t (a int)",
    "lock tables t write",
    "set autocommit = 1",
    "set @a = 1, @@session.autocommit = 1",
    "begin not atomic commit; end",
    "if 1 then begin rollback; end; end if",
    "again: loop drop table t; end loop",
    "set statement max_statement_time = 1 for commit",
  ],
};

describe.each([
  ["postgres", POSTGRES],
  ["mysql", MYSQL],
] as const)("statements of %s", (dialect, own) => {
  it.each([...Object.entries(BOTH), ...Object.entries(own)])("recognizes %s", (kind, queries) => {
    for (const sql of queries) expect(classifyStatement(sql, dialect).kind, sql).toBe(kind);
  });

  it("reads the requested modes", () => {
    expect(classifyStatement("begin isolation level repeatable read, read only", dialect)).toEqual({
      kind: "begin",
      modes: { isolation: "repeatable read", isReadOnly: true },
    });
    expect(classifyStatement("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", dialect)).toEqual({
      kind: "set-transaction",
      modes: { isolation: "serializable" },
    });
  });

  it("finds a COMMIT after a string of several megabytes", () => {
    const sql = `insert into t values ('${"a;''".repeat(1_000_000)}'); commit`;
    expect(classifyStatement(sql, dialect).kind).toBe("forbidden");
  });
});
