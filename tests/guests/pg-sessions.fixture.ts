/** Session state in the Postgres emulator. The caller installs `pg` and PGlite. */
import { expect } from "vitest";
import { guest, postgres } from "../../servers/index.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import type { Program } from "../../sim/host.ts";

/** What the same program prints against PostgreSQL 15. */
const EXPECTED = [
  'named statements: [2,20,2,20,2,"26000",200]',
  'startup parameters: ["one, two","7","","three","one, two","42704"]',
  'settings: ["reader t ann","postgres f","55P02","postgres t ann"]',
  'notifications: [["jobs:1","jobs:2","Other:3","jobs:4"],[],["jobs:1"]]',
  'try locks: "110001011110"',
  'waiting for locks: ["a unlocks","b has it","55P03","b leaves","c has it","1",null]',
  'idle in a transaction: ["25P03",1]',
];

export async function expectSeparateSessions(): Promise<void> {
  const program = guest("../../scenarios/guests/programs/pg-sessions.mjs", { env: { PGHOST: "n1" } });
  const client: Program = async (host) => {
    await host.timers.sleep(10_000_000);
    await program(host);
  };
  const { lines } = await simulate({ n1: postgres({ engine: "pglite" }), c1: client }, (control) =>
    control.run(15_000_000),
  );
  const observed = lines.filter((line) => /^[a-z ]+: ["[]/.test(line));
  expect(observed.slice(0, EXPECTED.length)).toEqual(EXPECTED);
}
