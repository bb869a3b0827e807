/** Corner cases of queries get the same replies from Seedbed as from Postgres: types, names, rows and SQLSTATEs. */
import * as fs from "node:fs";
import * as net from "node:net";
import { expect, inject, onTestFinished, test } from "vitest";
import { bind, describe, execute, parse, RawClient, startup, sync } from "../../systems/sql/wire/client.fixture.ts";
import "../cli/compiled.ts";
import { startPostgres } from "./postgres.fixture.ts";
import { startSql } from "./server.fixture.ts";

async function connect(server: { readonly port: number; stop(): Promise<unknown> }): Promise<RawClient> {
  const socket = net.connect(server.port, "127.0.0.1");
  onTestFinished(async () => {
    socket.destroy();
    await server.stop();
  });
  const client = new RawClient((bytes) => socket.write(bytes));
  socket.on("data", (bytes: Buffer) => client.receive(bytes)).on("close", () => client.receive(null));
  await client.ask(startup());
  return client;
}

/** Of a failed statement only the error counts, since the two may find it at different messages. */
async function repliesTo(client: RawClient, text: string, values: string[]): Promise<string[]> {
  const replies = await client.ask(parse("", text), describe("S", ""), bind("", "", values), execute(), sync());
  const errors = replies.filter((reply) => reply[0] === "E");
  return errors.length > 0 ? errors : /order by[^()]*$/.test(text) ? replies : replies.sort();
}

test("queries give Postgres's replies", async () => {
  const postgres = await connect(await startPostgres());
  const seedbed = await connect(await startSql({ main: inject("compiledMain") }));
  const lines = fs.readFileSync(new URL("fixtures/queries.sql", import.meta.url), "utf8").split("\n");
  const statements = lines.filter((line) => /^[^-]/.test(line));
  expect(statements.length).toBeGreaterThan(200);
  for (const line of statements) {
    const [text, comment = "[]"] = line.split(" -- ");
    const values = comment === "refused" ? [] : JSON.parse(comment);
    const expected = comment === "refused" ? ["E ERROR 0A000"] : await repliesTo(postgres, text, values);
    expect.soft(await repliesTo(seedbed, text, values), line).toEqual(expected);
  }
});
