/** Statements that a programmer gets wrong, and a few that only look wrong. None changes the schema. */
import type { Draft } from "./draft.fixture.ts";
import { ALL_TYPES, samplesOf } from "./values.fixture.ts";

/** `@` is a table, which has the columns id, c0 and c1. */
const MISTAKES: readonly string[] = `
  SELEC 1
  SELECT * FROM @ WHERE
  SELECT 'open
  SELECT * FROM absent
  SELECT absent FROM @
  SELECT other.id FROM @
  SELECT @.id FROM @ a
  SELECT a.absent FROM @ a
  SELECT id FROM @ a, @ b
  SELECT 1 FROM @, @
  SELECT *
  SELECT 1 FROM @ WHERE id
  SELECT 1 FROM @ a JOIN @ b ON a.id
  SELECT c0, count(*) FROM @
  SELECT c0 FROM @ GROUP BY c1
  SELECT c0, c1 FROM @ GROUP BY id
  SELECT 1 FROM @ GROUP BY c0 ORDER BY c1
  SELECT 1 FROM @ WHERE count(*) > 0
  SELECT count(count(*)) FROM @
  SELECT count(*) FROM @ GROUP BY 1
  SELECT id FROM @ ORDER BY 2
  SELECT id FROM @ GROUP BY 3
  SELECT id AS x, c0 AS x FROM @ ORDER BY x
  SELECT DISTINCT id FROM @ ORDER BY c0
  SELECT id FROM @ LIMIT -1
  SELECT id FROM @ OFFSET -1
  SELECT id FROM @ LIMIT 'x'
  SELECT id FROM @ LIMIT id
  SELECT count(*) FROM @ FOR UPDATE
  SELECT DISTINCT id FROM @ FOR UPDATE
  SELECT 1 FROM @ a LEFT JOIN @ b ON a.id = b.id FOR UPDATE
  SELECT 1 FROM @ a FOR UPDATE OF b
  SELECT (SELECT id, c0 FROM @)
  SELECT (SELECT 1 FROM @)
  SELECT 1 FROM @ WHERE id IN (SELECT id, c0 FROM @)
  SELECT count(*) FROM @ a JOIN @ b USING (id)
  SELECT count(*) FROM @ a JOIN @ b USING (absent)
  SELECT sum(c0::text) FROM @
  SELECT lower(id, id) FROM @
  SELECT lower(DISTINCT c0::text) FROM @
  SELECT 1 / 0 FROM @ WHERE false
  SELECT CASE WHEN id IS NULL THEN length(id::text) / 0 ELSE 1 END FROM @
  SELECT 'a', NULL, 1.0, 1e3, 3000000000, -2147483648, true
  SELECT $1
  SELECT ARRAY[]
  SELECT '{}'::json FROM @ ORDER BY 1
  VALUES (1, 'a'), (2.5, NULL)
  VALUES (1), (2, 3)
  VALUES (1), (true)
  INSERT INTO absent VALUES (1)
  INSERT INTO @ (absent) VALUES (1)
  INSERT INTO @ (c0, c0) VALUES (NULL, NULL)
  INSERT INTO @ (c0) VALUES (NULL, NULL)
  INSERT INTO @ (c0, c1) VALUES (NULL)
  INSERT INTO @ (id) VALUES (NULL)
  INSERT INTO @ (c0) VALUES (c1)
  INSERT INTO @ (c0) VALUES (count(*))
  INSERT INTO @ DEFAULT VALUES RETURNING *
  INSERT INTO @ (c0) VALUES (NULL) ON CONFLICT DO UPDATE SET c0 = NULL
  INSERT INTO @ (c0) VALUES (NULL) ON CONFLICT (absent) DO NOTHING
  INSERT INTO @ (c0) VALUES (NULL) ON CONFLICT ON CONSTRAINT absent DO NOTHING
  INSERT INTO @ (c0) VALUES (NULL) ON CONFLICT (id) DO UPDATE SET c0 = c0
  UPDATE @ SET absent = 1
  UPDATE @ SET c0 = NULL, c0 = NULL
  UPDATE @ SET id = NULL
  UPDATE @ SET c0 = '{}'::uuid[] WHERE false
  UPDATE @ SET c0 = true WHERE false
  UPDATE @ SET c0 = c1 WHERE false
  UPDATE @ SET c0 = max(c0)
  DELETE FROM @ WHERE absent
  DELETE FROM @ WHERE false RETURNING count(*)
  CREATE TABLE @ (id int)
  CREATE TABLE IF NOT EXISTS @ (id int)
  CREATE TABLE bad (a int, a int)
  CREATE TABLE bad (a int PRIMARY KEY, b int PRIMARY KEY)
  CREATE TABLE bad (a int, UNIQUE (b))
  CREATE TABLE bad (a int REFERENCES absent)
  CREATE TABLE bad (a int REFERENCES @ (absent))
  CREATE TABLE bad (a bool REFERENCES @ (id))
  CREATE TABLE bad (a int DEFAULT 'x')
  CREATE TABLE bad (a int DEFAULT true)
  CREATE TABLE bad (a int, b int DEFAULT a)
  CREATE TABLE bad (a int CHECK (a))
  CREATE TABLE bad (a int CHECK (a > (SELECT 1)))
  CREATE TABLE bad (a int NULL NOT NULL)
  CREATE TABLE bad (a text GENERATED ALWAYS AS IDENTITY)
  CREATE TABLE bad (a varchar(0))
  CREATE TABLE bad (a numeric(1001))
  CREATE TABLE bad (a json PRIMARY KEY)
  CREATE INDEX @ ON @ (id)
  CREATE INDEX bad ON @ (absent)
  CREATE INDEX bad ON absent (id)
  CREATE INDEX bad ON @ (id) WHERE random() > 0.5
  ALTER TABLE @ ADD COLUMN c0 int
  ALTER TABLE @ ADD COLUMN IF NOT EXISTS c0 int
  ALTER TABLE absent ADD COLUMN a int
  DROP INDEX @
  DROP INDEX @_pkey
  DROP TABLE @_pkey
  RELEASE SAVEPOINT absent
  ROLLBACK TO absent
  SET statement_timeout = 'soon'`
  .trim()
  .split(/\n +/);

export function mistake(draft: Draft): string {
  return draft.pick(MISTAKES).replaceAll("@", draft.pick(draft.tables).name);
}

export function invalidInput(draft: Draft): string {
  const type = draft.pick(ALL_TYPES.filter((one) => samplesOf(one).invalid.length > 0));
  const { invalid, declared } = samplesOf(type);
  return `SELECT ${draft.untyped(type, draft.pick(invalid))}::${draft.pick(declared)}`;
}
