/** Interleavings in which Seedbed must wait, fail and proceed exactly where Postgres does. Steps are separated by `|`. */
import type { Setup } from "./driver.fixture.ts";

export const FAMILY: Setup = {
  tables: `
    CREATE TABLE t (id int PRIMARY KEY, code int UNIQUE, n int CHECK (n >= 0));
    CREATE TABLE child (
      id int PRIMARY KEY, parent int REFERENCES t, code int REFERENCES t (code) ON DELETE CASCADE ON UPDATE CASCADE, n int
    )`,
  rows: `
    DELETE FROM child;
    DELETE FROM t;
    INSERT INTO t VALUES (1, 10, 0), (2, 20, 0), (3, 30, 0);
    INSERT INTO child VALUES (1, 2, NULL, 0), (2, NULL, 30, 0)`,
};

const bump = (id: number): string => `UPDATE t SET n = n + 1 WHERE id = ${id} RETURNING *`;
const upsert = (id: number, code: number): string =>
  `INSERT INTO t VALUES (${id}, ${code}, 0) ON CONFLICT (id) DO UPDATE SET n = t.n + 1 RETURNING *`;
const VICTIM = "SET deadlock_timeout = '20ms'";
const NEXT_JOB = "SELECT id FROM t WHERE n = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED";

/** Each pair is run by two transactions, which then commit. */
export const OPERATIONS: readonly string[] = [
  ...["KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"].map((mode) => `SELECT * FROM t WHERE id = 1 FOR ${mode}`),
  "UPDATE t SET n = n + 1, id = id WHERE code = 10 RETURNING *",
  "UPDATE t SET id = id + 6 WHERE code = 10 RETURNING *",
  "UPDATE t SET code = code + 1 WHERE id = 1 RETURNING *",
  "DELETE FROM t WHERE id = 1 RETURNING *",
  "INSERT INTO t VALUES (1, 70, 0)",
  "INSERT INTO t VALUES (7, 10, 0) ON CONFLICT DO NOTHING",
  upsert(1, 80),
  "INSERT INTO child VALUES (7, 1, NULL, 0)",
  "INSERT INTO child VALUES (8, NULL, 10, 0)",
];

/** Each session has begun a transaction. */
export const SCRIPTS: { readonly [name: string]: string } = {
  "a duplicate waits for a commit": "1 INSERT INTO t VALUES (4, 40, 0) | 2 INSERT INTO t VALUES (4, 41, 0) | 1 COMMIT",
  "a duplicate waits for a rollback":
    "1 INSERT INTO t VALUES (4, 40, 0) | 2 INSERT INTO t VALUES (5, 40, 0) | 1 ROLLBACK",
  "nulls do not collide": "1 INSERT INTO t VALUES (4, NULL, 0) | 2 INSERT INTO t VALUES (5, NULL, 0)",
  "an update to a key that is being inserted":
    "1 INSERT INTO t VALUES (4, 40, 0) | 2 UPDATE t SET code = 40 WHERE id = 1 | 1 COMMIT",
  "two upserts of a new row": `1 ${upsert(4, 40)} | 2 ${upsert(4, 40)} | 1 COMMIT`,
  "an upsert after a rolled-back one": `1 ${upsert(4, 40)} | 2 ${upsert(4, 41)} | 1 ROLLBACK`,
  "an upsert locks a row that it rejects": `1 INSERT INTO t VALUES (1, 0, 0) ON CONFLICT (id) DO UPDATE SET n = 1 WHERE false
    | 2 INSERT INTO t VALUES (1, 0, 0) ON CONFLICT DO NOTHING | 2 ${bump(1)} | 1 COMMIT`,
  "DO NOTHING keeps no lock": `1 INSERT INTO t VALUES (1, 10, 0) ON CONFLICT DO NOTHING | 1 INSERT INTO child VALUES (7, 1)
    | 2 INSERT INTO t VALUES (1, 10, 0) ON CONFLICT DO NOTHING | 2 INSERT INTO child VALUES (8, 1) | 3 ${bump(1)}`,
  "a row that is being inserted is not waited for": `1 INSERT INTO t VALUES (4, 40, 0) | 2 ${bump(4)}
    | 2 SELECT * FROM t WHERE id = 4 FOR UPDATE | 2 INSERT INTO child VALUES (7, 4) | 3 INSERT INTO child VALUES (8, NULL, 40)`,
  "a deleted row keeps no lock": `1 DELETE FROM t WHERE id = 1 | 2 ${bump(1)} | 1 COMMIT | 3 INSERT INTO t VALUES (1, 10, 5)`,
  "a row that is deleted and inserted again is another": `1 DELETE FROM t WHERE id = 1 | 1 INSERT INTO t VALUES (1, 10, 5)
    | 2 ${bump(1)} | 1 COMMIT | 3 ${bump(1)}`,
  "a waiting writer follows a row through several keys": `1 UPDATE t SET id = 7 WHERE id = 1 | 1 UPDATE t SET id = 8 WHERE id = 7
    | 1 INSERT INTO t VALUES (1, 11, 0) | 2 UPDATE t SET n = 5 WHERE code = 10 RETURNING * | 1 COMMIT | 3 ${bump(1)}`,
  "a changed row is tested again": `1 ${bump(1)} | 2 UPDATE t SET n = 9 WHERE n = 0 RETURNING id | 1 COMMIT | 3 ${bump(1)}`,
  "a row that is newer than the snapshot and locked again": `3 SELECT 1 FROM t | 1 ${bump(1)} | 1 COMMIT
    | 2 SELECT 1 FROM t WHERE id = 1 FOR SHARE | 3 ${bump(1)}`,
  "a changed row is joined again": `1 UPDATE t SET n = 4 WHERE id = 2
    | 2 UPDATE t SET n = t.n + child.id FROM child WHERE child.parent = t.id RETURNING t.* | 1 COMMIT`,
  "a constraint is tested before the wait": `1 ${bump(1)} | 2 UPDATE t SET n = n - 1 WHERE id = 1`,
  "a writer holds only the rows before the one it waits for": `1 ${bump(2)} | 2 UPDATE t SET n = n + 1 | 1 ${bump(3)}
    | 3 SELECT id FROM t ORDER BY id FOR UPDATE SKIP LOCKED | 1 COMMIT`,
  "writers go in their order": `1 ${bump(1)} | 2 ${bump(1)} | 3 ${bump(1)} | 1 ROLLBACK | 2 COMMIT`,
  "two children and then updates of their parent": `1 INSERT INTO child VALUES (7, 1) | 2 INSERT INTO child VALUES (8, 1)
    | 1 ${bump(1)} | 2 ${bump(1)} | 1 COMMIT`,
  "a child passes a waiting deletion of its parent": `1 INSERT INTO child VALUES (7, 1) | 2 DELETE FROM t WHERE id = 1
    | 3 INSERT INTO child VALUES (8, 1) | 1 ROLLBACK | 3 COMMIT`,
  "a change of key waits without a weaker lock": `1 INSERT INTO child VALUES (7, 1) | 2 UPDATE t SET code = 11 WHERE id = 1
    | 1 ${bump(1)} | 1 COMMIT`,
  "a deletion waits for that of its child":
    "1 DELETE FROM child WHERE id = 1 | 2 DELETE FROM t WHERE id = 2 | 1 COMMIT",
  "a cascade waits for a writer of the child":
    "1 UPDATE child SET n = 1 WHERE id = 2 | 2 DELETE FROM t WHERE id = 3 | 1 COMMIT",
  "a cascade spares a child that has left":
    "1 UPDATE child SET code = 10 WHERE id = 2 | 2 DELETE FROM t WHERE id = 3 | 1 COMMIT",
  "a parent that is newer than the snapshot":
    "2 SELECT 1 FROM t | 1 INSERT INTO t VALUES (4, 40, 0) | 1 COMMIT | 2 INSERT INTO child VALUES (7, 4)",
  "SKIP LOCKED hands out different rows": `1 ${NEXT_JOB} | 2 ${NEXT_JOB} | 1 UPDATE t SET n = 1 WHERE id = 1 | 1 COMMIT | 3 ${NEXT_JOB}`,
  "a queue in one statement": `1 WITH next AS (${NEXT_JOB}) UPDATE t SET n = 1 FROM next WHERE t.id = next.id RETURNING t.id
    | 2 UPDATE t SET n = 2 WHERE id = (${NEXT_JOB}) RETURNING id | 3 DELETE FROM t WHERE id IN (${NEXT_JOB}) RETURNING id`,
  "LIMIT goes on past a row that has changed": `1 ${bump(1)} | 2 SELECT id FROM t WHERE n = 0 ORDER BY id LIMIT 1 FOR UPDATE | 1 COMMIT`,
  NOWAIT: `1 SELECT 1 FROM t WHERE id = 2 FOR SHARE | 2 SELECT id FROM t ORDER BY id FOR SHARE NOWAIT
    | 3 SELECT id FROM t ORDER BY id FOR UPDATE NOWAIT`,
  "a deadlock of two": `2 ${VICTIM} | 1 ${bump(1)} | 2 ${bump(2)} | 1 ${bump(2)} | 2 ${bump(1)}`,
  "a deadlock of three": `3 ${VICTIM} | 1 ${bump(1)} | 2 ${bump(2)} | 3 ${bump(3)} | 1 ${bump(2)} | 2 ${bump(3)} | 3 ${bump(1)} | 2 ROLLBACK`,
  "a deadlock of two upgrades": `2 ${VICTIM} | 1 SELECT 1 FROM t FOR SHARE | 2 SELECT 1 FROM t FOR SHARE | 1 ${bump(1)} | 2 ${bump(1)}`,
  "a deadlock of insertions": `2 ${VICTIM} | 1 INSERT INTO t VALUES (4) | 2 INSERT INTO t VALUES (5) | 1 INSERT INTO t VALUES (5)
    | 2 INSERT INTO t VALUES (4)`,
  "a deadlock of a row and an advisory lock": `2 ${VICTIM} | 1 ${bump(1)} | 2 SELECT pg_advisory_xact_lock(1)
    | 1 SELECT pg_advisory_xact_lock(1) | 2 ${bump(1)}`,
  "a savepoint recovers from a deadlock": `2 ${VICTIM} | 1 ${bump(1)} | 2 ${bump(2)} | 2 SAVEPOINT s | 1 ${bump(2)} | 2 ${bump(1)}
    | 2 ROLLBACK TO s | 2 COMMIT`,
  "a savepoint releases later locks": `1 ${bump(1)} | 1 SAVEPOINT s | 1 ${bump(2)} | 1 INSERT INTO t VALUES (4) | 2 ${bump(2)}
    | 1 ROLLBACK TO s | 3 INSERT INTO t VALUES (4) | 2 ${bump(1)} | 1 COMMIT`,
  "a savepoint restores a weaker lock": `1 SELECT 1 FROM t WHERE id = 1 FOR SHARE | 1 SAVEPOINT s | 1 DELETE FROM t WHERE id = 1
    | 2 SELECT 1 FROM t WHERE id = 1 FOR SHARE | 1 ROLLBACK TO s | 3 INSERT INTO t VALUES (1) | 2 ${bump(1)} | 1 COMMIT`,
  "an error releases the locks since the savepoint": `1 ${bump(1)} | 1 SAVEPOINT s | 1 ${bump(2)} | 2 ${bump(2)} | 3 ${bump(1)} | 1 SELECT 1 / 0`,
  "an error releases all locks": `1 ${bump(1)} | 2 ${bump(1)} | 1 SELECT 1 / 0`,
  "a session's advisory lock is counted and outlasts a rollback": `1 SELECT pg_advisory_lock(1), pg_advisory_lock(1) | 1 ROLLBACK
    | 2 SELECT pg_try_advisory_lock(1) | 2 SELECT pg_advisory_xact_lock(1) | 1 SELECT pg_advisory_unlock(1) | 1 SELECT pg_advisory_unlock(1)`,
  "a shared advisory lock queues behind an exclusive one": `1 SELECT pg_advisory_xact_lock_shared(1) | 2 SELECT pg_advisory_xact_lock(1)
    | 3 SELECT pg_try_advisory_xact_lock_shared(1) | 3 SELECT pg_advisory_xact_lock_shared(1) | 1 COMMIT | 2 COMMIT`,
  "an index waits for writers but not for readers": `3 SELECT 1 FROM t FOR KEY SHARE | 1 ${bump(1)} | 2 CREATE INDEX ON t (n) | 1 COMMIT
    | 3 SELECT id FROM t WHERE n = 0 ORDER BY id | 3 INSERT INTO t VALUES (4, 40, 0) | 2 COMMIT | 3 SELECT id FROM t WHERE n = 0 ORDER BY id`,
  "a reader commits other writes after an index is built": `1 SELECT count(*) FROM t | 1 UPDATE child SET n = 1 | 2 CREATE INDEX ON t (n) | 2 COMMIT`,
  "the first statement waits for a table": `1 CREATE INDEX ON t (n) | 1 ${bump(1)} | 2 ${bump(1)} | 1 COMMIT`,
  "a unique index sees a writer's duplicate": `1 INSERT INTO child VALUES (7, 2) | 2 CREATE UNIQUE INDEX ON child (parent) | 1 COMMIT`,
  "a waiting writer gets the new unique index":
    "1 CREATE UNIQUE INDEX ON child (parent) | 2 INSERT INTO child VALUES (7, 2) | 1 COMMIT",
  "a reader queues behind ALTER TABLE": `1 SELECT count(*) FROM t | 2 ALTER TABLE t ADD COLUMN note text DEFAULT 'x'
    | 3 SELECT * FROM t ORDER BY id | 1 SELECT count(*) FROM t | 1 COMMIT | 2 COMMIT`,
  "a foreign key holds up writers of both tables": `1 CREATE TABLE other (parent int REFERENCES t) | 3 SELECT count(*) FROM t
    | 2 ${bump(1)} | 1 COMMIT | 3 INSERT INTO other VALUES (1)`,
  "a foreign key to an index that a reader has not seen": `1 SELECT count(*) FROM child | 2 CREATE UNIQUE INDEX ON child (parent)
    | 2 CREATE TABLE other (parent int REFERENCES child (parent)) | 2 COMMIT | 1 INSERT INTO other VALUES (2)`,
  "a table is dropped under a waiting writer": "1 DROP TABLE child | 2 INSERT INTO child VALUES (7) | 1 COMMIT",
  "an older snapshot sees a truncated table empty":
    "2 SELECT count(*) FROM t | 1 TRUNCATE child | 2 SELECT count(*) FROM child | 1 COMMIT",
  "a table is created twice": `1 CREATE TABLE other (id int) | 3 SELECT * FROM other | 2 CREATE TABLE IF NOT EXISTS other (id int) | 1 COMMIT`,
  "IF NOT EXISTS does not wait for writers": `1 ${bump(1)} | 2 CREATE TABLE IF NOT EXISTS t (id int)`,
  "a savepoint undoes DDL": `1 SAVEPOINT s | 1 ALTER TABLE t DROP COLUMN n | 2 ${bump(1)} | 1 ROLLBACK TO s | 1 ${bump(2)}`,
};
