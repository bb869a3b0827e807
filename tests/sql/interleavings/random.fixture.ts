/** Draws interleavings of two or three transactions on the tables of FAMILY. */
import type { Random } from "../../../sim/random.ts";

function statement(random: Random): string {
  const pick = <Item>(...items: Item[]): Item => items[random.below(items.length)]!;
  const id = () => 1 + random.below(4);
  const code = () => 10 * id();
  // Postgres is kept to index scans, so both servers lock the rows of a range in the same order.
  const where = () =>
    pick(`id = ${id()}`, `id = ${id()}`, `code = ${code()}`, `id >= ${id()}`, `id <= ${id()} AND n = 0`);
  const mode = () => pick("KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE");
  const insert = () => `INSERT INTO t VALUES (${id()}, ${pick(code(), 50)}, 0)`;
  return pick(
    () => `SELECT * FROM t WHERE ${where()} ORDER BY id`,
    () => `SELECT * FROM t WHERE ${where()} ORDER BY id FOR ${mode()}${pick("", "", " SKIP LOCKED", " NOWAIT")}`,
    () => `UPDATE t SET n = n + 1 WHERE ${where()} RETURNING *`,
    () => `UPDATE t SET n = n + 1 WHERE ${where()} RETURNING *`,
    () => `UPDATE t SET ${pick(`id = ${id()}`, `code = ${code()}`, "code = code + 1")} WHERE ${where()} RETURNING *`,
    () => `DELETE FROM t WHERE ${where()} RETURNING *`,
    () => `${insert()}${pick("", " ON CONFLICT DO NOTHING")}`,
    () =>
      `${insert()} ON CONFLICT (${pick("id", "code")}) DO UPDATE SET n = t.n + 1${pick("", " WHERE t.n > 0")} RETURNING *`,
    () => `INSERT INTO child VALUES (${2 + id()}, ${pick(`${id()}, NULL`, `NULL, ${code()}`)}, 0)`,
    () => `UPDATE child SET ${pick("n = n + 1", `parent = ${id()}`, `code = ${code()}`)} WHERE id = ${pick(1, 2)}`,
    () => `DELETE FROM child WHERE id = ${pick(1, 2, 3)}`,
    () => pick("SAVEPOINT s", "ROLLBACK TO s", `SELECT pg_advisory_xact_lock${pick("", "_shared")}(1)`),
  )();
}

/** The steps of each session follow its BEGIN, and end with COMMIT or ROLLBACK. */
export function drawSteps(random: Random): string[] {
  const sessions = Array.from({ length: 2 + random.below(2) }, (_, at) => {
    const body = Array.from({ length: 1 + random.below(4) }, () => statement(random));
    const start = body.includes("ROLLBACK TO s") ? ["SAVEPOINT s"] : [];
    return [...start, ...body, random.below(5) === 0 ? "ROLLBACK" : "COMMIT"].map((text) => `${at + 1} ${text}`);
  });
  const steps: string[] = [];
  for (let left = sessions; left.length > 0; left = left.filter(({ length }) => length > 0)) {
    steps.push(left[random.below(left.length)]!.shift()!);
  }
  return steps;
}
