/** Tables and random statements for comparing an undo with the server's own rollback. */
import { integerBetween, pick, type Random } from "@quorate/runtime";
import { quoted } from "./mysql-undo-database.ts";

const ODD_NAME = "o'dd `$guard$\\ ?:x é";
const ODD = quoted(ODD_NAME);

/** Covers the types that a copy could change, and the keys that constrain the order of an undo. */
export const SCHEMA = [
  `create table people (
    id int primary key, mail varchar(50) character set utf8mb4 collate utf8mb4_general_ci unique,
    name text not null default ('nobody'), boss int, foreign key (boss) references people (id)
  ) character set utf8mb4`,
  `create table things (
    id bigint auto_increment primary key, owner int, price decimal(30, 10) not null default 1.5,
    weight float, size double, changed timestamp(6) not null default now(6) on update now(6),
    at datetime(6), day date, span time(6), born year, bytes blob, raw binary(4), flags bit(9),
    feels enum('good', 'bad', '😀') character set utf8mb4, tags set('a', 'b', 'c'), data json,
    latin varchar(20) character set latin1, place point, hidden int invisible,
    twice decimal(31, 10) generated always as (price * 2) stored,
    half double generated always as (size / 2) virtual,
    unique (owner, born), foreign key (owner) references people (id))`,
  "create table codes (kind varchar(9), code char(3), note text, primary key (kind, code))",
  `create table events (id int, day int, note varchar(20), primary key (id, day))
    partition by range (day) (partition a values less than (5), partition b values less than maxvalue)`,
  "create table ticks (at timestamp primary key default now(), n int, seen timestamp null)",
  `create table ${ODD} (\`t\` int primary key, \`old\` int, \`a\`\`b ?\` int unique, \`it's\` int)`,
];
export const TABLES = ["people", "things", "codes", "events", "ticks", ODD_NAME];

/** The text protocol rounds floats, and shows both instants of a repeated hour alike. */
export const DUMPED = [
  ...TABLES,
  "select id, weight + 0e0, unix_timestamp(changed), hidden from things",
  "select unix_timestamp(at), unix_timestamp(seen) from ticks",
];

/** A zone in which 02:30 occurs twice on 2026-10-25. Test servers have no time zone tables. */
export const ZONE = [
  "insert ignore into mysql.time_zone values (1, 'N')",
  "insert ignore into mysql.time_zone_name values ('Summer', 1)",
  `insert ignore into mysql.time_zone_transition_type values
    (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST')`,
  "insert ignore into mysql.time_zone_transition values (1, 1774746000, 1), (1, 1792890000, 0)",
];

export const SESSIONS = [
  "set sql_mode = default, time_zone = '+00:00'",
  "set sql_mode = '', time_zone = 'Summer'",
  "set sql_mode = 'TRADITIONAL', time_zone = 'Summer'",
  "set sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH', time_zone = '-09:30'",
];

/** Includes invalid dates, a zero in an auto-increment column, and JSON `null` next to NULL. */
export const ROWS = [
  "set sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', time_zone = '+00:00'",
  ...[0, 1, 2, 3, 4, 5, 6, 7].flatMap((id) => [
    `insert into people values (${id}, 'P${id}', 'name ${id} 😀', ${id > 0 ? id >> 1 : 0})`,
    `insert into things (id, owner, price, weight, size, changed, at, day, span, born, bytes, raw,
       flags, feels, tags, data, latin, place, hidden)
     values (${id}, ${id}, 12345678901234567890.0123456789, 1 / 3, 1 / 3e0,
       '2026-10-25 0${id % 2}:30:00', '2026-03-29 02:30:00.123456',
       '${id % 2 ? "0000-00-00" : "2026-02-31"}', '-100:00:00.000001', 1999, x'00ff27', x'01',
       b'101010101', '${["bad", "😀", "invalid"][id % 3]}', 'a,c',
       ${["'null'", "null", `'{"n":  1.10, "a": [null, 1.0]}'`][id % 3]}, 'é', point(1, 0.1), ${id})`,
    `insert into codes values ('k', 'c${id}', null)`,
    `insert into events values (${id}, ${id}, 'event')`,
    `insert into ticks values (from_unixtime(${1_792_884_600 + id * 1_800}), 0,
       '2026-10-25 0${id % 2}:30:00')`,
    `insert into ${ODD} values (${id}, ${id}, ${id}, null)`,
  ]),
];

/** Returns a random statement, which may violate a constraint. */
export function randomWrite(random: Random): string {
  const id = integerBetween(random, 0, 9);
  return pick(random, [
    `insert into people values (${100 + id}, 'new ${id}', 'x', ${id % 8})`,
    `insert into people values (${200 + id}, null, 'own boss', ${200 + id})`,
    `insert into people values (${id}, 'p${id}', 'x', null) on duplicate key update name = 'upsert'`,
    `insert ignore into people values (${id}, 'other', 'ignored', null)`,
    `update people set name = concat(name, ' ') where id <= ${id}`,
    "update people set mail = lower(mail)",
    `update people set mail = null, boss = id where id = ${id}`,
    `update people set id = id + 1000, mail = 'moved' where id = ${id}`,
    `update people set boss = id + 300, id = id + 300 where id >= 100`,
    `delete from people where id = ${id}`,
    `delete from people where id >= ${id} order by id desc`,
    `replace into things (id, owner, born) values (${id}, ${id}, 1999)`,
    "insert into things (owner, price) select id, 9.990 from people limit 2",
    `update things set price = price * 1.0, weight = weight / 7, at = at + interval 1 microsecond
       where id >= ${id}`,
    `update things set id = -id where id = ${id}`,
    `update things set bytes = concat(bytes, x'00'), flags = ~flags, raw = null where id = ${id}`,
    `update things join people on owner = people.id set feels = 'good', name = 'both', latin = 'ü'
       where things.id > ${id}`,
    `delete from things where id <= ${id}`,
    "update things set span = -span, tags = 'b', data = json_set(data, '$.x', 1e300), born = born + 1",
    `update things set data = if(data is null, 'null', null), day = '2000-01-01' where id > ${id}`,
    `update things set place = point(2, 2), hidden = null where id < ${id}`,
    `update codes set code = upper(code) where code > 'c${id}'`,
    `replace into codes values ('K', 'C${id}', 'replaced')`,
    `update codes set kind = concat(kind, '${id}'), note = 'moved' order by code desc limit 3`,
    `update events set day = 9 - day where id < ${id}`,
    "delete from events partition (a)",
    `insert into events values (${20 + id}, ${id}, 'new')`,
    `update ticks set n = n + 1 where n < ${id}`,
    "update ticks set seen = null",
    `delete from ticks order by at limit ${id}`,
    `update ${ODD} set \`old\` = -t, \`a\`\`b ?\` = t + 50 where t > ${id}`,
    `delete from ${ODD} where t < ${id}`,
  ]);
}

/** Pairs of a schema change and its reversal. Neither prevents an undo. */
export const MIGRATIONS = [
  [
    "alter table things add extra int not null default 7 after owner",
    "alter table things drop extra",
  ],
  [
    "alter table people add touched timestamp not null default '2020-01-01' on update now()",
    "alter table people drop touched",
  ],
  ["alter table events modify note text", "alter table events modify note varchar(20)"],
  [
    "alter table things modify price decimal(34, 12) not null default 1.5",
    "alter table things modify price decimal(30, 10) not null default 1.5",
  ],
  [
    "alter table codes modify kind varchar(20), modify note text collate utf8mb4_unicode_ci",
    "alter table codes modify kind varchar(9), modify note text",
  ],
  [
    "alter table things modify latin varchar(20) character set utf8mb4",
    "alter table things modify latin varchar(20) character set latin1",
  ],
  [
    "alter table events remove partitioning",
    `alter table events partition by range (day)
      (partition a values less than (5), partition b values less than maxvalue)`,
  ],
  [
    `create table pets (id int primary key, owner int,
       foreign key (owner) references people (id) on delete cascade on update cascade)`,
    "drop table pets",
  ],
] as const;
