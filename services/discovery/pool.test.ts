import { expect, test } from "vitest";
import { Pool } from "./pool.ts";

test("a path that names no resource tries the id that a write has returned", () => {
  const pool = new Pool();
  pool.add(pool.collect("made", "new", { ok: true, ticket_id: "t7" }, "alice", "w1w"));
  const paths = pool.pathsOf(
    { path: "/show/:id" },
    () => [],
    () => [],
  );
  expect(paths.map(({ path }) => path)).toEqual(["/show/{{made.body.ticket_id}}", "/show/1"]);
});
