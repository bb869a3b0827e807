/** Equivalent ways to read the rows of `@`, and to add one: a statement, and the schema that it needs. */
export type Spelling = readonly [statement: unknown, schema?: string];
export type Spellings = { checks: Spelling[]; writes: Spelling[]; unrelated: unknown };

const COLUMNS = Array.from({ length: 150 }, (_, i) => `n AS column_number_${i}`).join(", ");
const INBOX = "CREATE TABLE @_in (n int);";
const CHECKS: Spelling[] = [
  ["SELECT n FROM @"],
  ["/* UPDATE other; COMMIT */ select n -- FROM other\n from @"],
  ["WITH other AS (SELECT n FROM @) SELECT n FROM other"],
  [`SELECT ${COLUMNS} FROM @`],
  ["SELECT 'first; begin again' FROM other o, @ t"],
  ["SELECT n FROM other WHERE EXISTS (SELECT 1 FROM @)"],
];
const VIEW: Spelling = ["SELECT v.n FROM other, @_view v", "CREATE VIEW @_view AS SELECT n FROM @;"];
const WRITES: Spelling[] = [["INSERT INTO @ VALUES (1)"], ["-- SELECT\ninsert into @ (n) select n from other"]];
const unrelated = "SELECT n FROM other";

const seedbed: Spellings = {
  unrelated,
  checks: [...CHECKS, ['SET search_path TO public; SELECT n FROM public."@"'], ["WITH @ AS (SELECT n FROM @) TABLE @"]],
  writes: [
    ...WRITES,
    ["WITH x AS (INSERT INTO @ VALUES (1) RETURNING n) SELECT n FROM x"],
    ["BEGIN; INSERT INTO @ VALUES (1); COMMIT"],
  ],
};
const COUNT = "CREATE FUNCTION @_has(int, int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT count(*) > 0 FROM @';";

export const SPELLINGS: { readonly [kind: string]: Spellings } = {
  seedbed,
  postgres: {
    unrelated,
    checks: [
      ...seedbed.checks,
      VIEW,
      ["SELECT n FROM other WHERE @_has(n, n)", COUNT],
      [
        "SELECT n FROM other WHERE n OPERATOR(@.<<<) n",
        `${COUNT} CREATE SCHEMA @; CREATE OPERATOR @.<<< (leftarg = int, rightarg = int, function = @_has);`,
      ],
      ["SELECT n FROM @_all", "CREATE TABLE @_all (n int); ALTER TABLE @ INHERIT @_all;"],
    ],
    writes: [
      ...seedbed.writes,
      ["DO $$ BEGIN INSERT INTO @ VALUES (1); END $$"],
      ["SELECT @_add()", "CREATE FUNCTION @_add() RETURNS void LANGUAGE sql AS 'INSERT INTO @ VALUES (1)';"],
      [
        "INSERT INTO @_in VALUES (1)",
        `${INBOX} CREATE RULE r AS ON INSERT TO @_in DO INSTEAD INSERT INTO @ VALUES (1);`,
      ],
      [
        "INSERT INTO @_in VALUES (1)",
        `${INBOX} CREATE FUNCTION @_add() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO @ VALUES (1); RETURN NULL; END';
        CREATE TRIGGER t BEFORE INSERT ON @_in FOR EACH ROW EXECUTE FUNCTION @_add();`,
      ],
    ],
  },
  mysql: {
    unrelated,
    checks: [
      ...CHECKS,
      VIEW,
      ["SELECT 'it\\'s' FROM other STRAIGHT_JOIN `@` # '"],
      ["SELECT 1 FROM other /*!50000 , @ */"],
      [
        "SELECT n FROM other WHERE @_has()",
        "CREATE FUNCTION @_has() RETURNS int READS SQL DATA RETURN (SELECT count(*) FROM @);",
      ],
    ],
    writes: [
      ...WRITES,
      ["REPLACE `@` SET n = 1"],
      ["CALL @_add()", "CREATE PROCEDURE @_add() INSERT INTO @ VALUES (1);"],
      [
        "INSERT INTO @_in VALUES (1)",
        `${INBOX} CREATE TRIGGER @_t AFTER INSERT ON @_in FOR EACH ROW INSERT INTO @ VALUES (1);`,
      ],
    ],
  },
  sqlite: {
    unrelated,
    checks: [...CHECKS, VIEW, ["SELECT '\\' FROM other, main.[@]"]],
    writes: [
      ...WRITES,
      ["WITH x AS (SELECT 1) INSERT OR REPLACE INTO @ SELECT * FROM x"],
      [
        "INSERT INTO @_in VALUES (1)",
        `${INBOX} CREATE TRIGGER @_t AFTER INSERT ON @_in BEGIN INSERT INTO @ VALUES (1); END;`,
      ],
    ],
  },
  mongodb: {
    unrelated: { find: "other" },
    checks: [
      [{ find: "@" }],
      [{ distinct: "@", key: "n" }],
      [{ aggregate: "@", pipeline: [], cursor: {} }],
      [{ aggregate: "other", pipeline: [{ $match: { n: 0 } }, { $unionWith: "@" }], cursor: {} }],
    ],
    writes: [
      [{ insert: "@", documents: [{ _id: 1, n: 1 }] }],
      [{ findAndModify: "@", query: { _id: 1 }, update: { n: 1 }, upsert: true }],
    ],
  },
  redis: {
    unrelated: ["GET", "other"],
    checks: [
      [["smembers", "@"]],
      [["SUNION", "none", "@"]],
      [["KEYS", "@"]],
      [["EVAL", "return redis.call('SMEMBERS', '@')", 0]],
    ],
    writes: [[["SADD", "@", 1]], [["EVAL", "return redis.call('SADD', '@', 1)", 0]]],
  },
};
