/** The answers that systems/sql/tables.long.test.ts requires are those of Debian's Postgres. */
import { createRequire } from "node:module";
import { expect, onTestFinished, test } from "vitest";
import { replay, TRANSCRIPT } from "../../systems/sql/transcript.fixture.ts";
import { install } from "../guests/install.fixture.ts";
import { startPostgres } from "./postgres.fixture.ts";

test("Postgres gives the answers of the transcript", async () => {
  install("tests/sql");
  const { url, stop } = await startPostgres();
  onTestFinished(stop);
  const { Client } = createRequire(import.meta.url)("pg");
  const client = new Client({ connectionString: url, types: { getTypeParser: () => String } });
  await client.connect();
  let tag = "";
  client.connection.on("commandComplete", ({ text }) => (tag = text));
  const answers = await replay((text) =>
    client.query({ text, rowMode: "array" }).then(
      ({ rows }) => ({ tag, rows }),
      (error: Error) => error,
    ),
  );
  await client.end();
  await expect(answers).toMatchFileSnapshot(TRANSCRIPT);
});
