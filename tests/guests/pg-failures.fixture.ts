/** Failures inside the Postgres emulator's backend. The caller installs PGlite. */
import { expect } from "vitest";
import { postgres } from "../../servers/index.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import type { Control } from "../../sim/control.ts";
import type { Program } from "../../sim/host.ts";

/** Enough simulated time for a restart with recovery. */
const STEP_US = 20_000_000;
const SCHEMA = `CREATE TABLE IF NOT EXISTS t AS SELECT 'row ' || 'kept' AS a;
  CREATE OR REPLACE FUNCTION endless() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN endless(); END'`;
const INSERT = "INSERT INTO t VALUES ('new')";

type Step = { readonly sql: string; readonly before?: (control: Control) => void };

function killAtNextSync(control: Control): void {
  control.world.hooks.onPoint = (on, name) => {
    if (on !== "disk" || name !== "sync") return;
    control.world.hooks.onPoint = null;
    control.kill("n1");
  };
}

function failNextSync(control: Control): void {
  const kind = "disk-failed-sync";
  control.host("n1").disk.setFault({ kind, perMillion: 1_000_000, times: 1, fault: { index: 0, kind, effects: 0 } });
}

const STEPS: readonly Step[] = [
  { sql: INSERT, before: killAtNextSync },
  { sql: INSERT, before: failNextSync },
  { sql: "SELECT endless()" },
  { sql: "SELECT a FROM t" },
];

export async function expectRestartAfterFailures(): Promise<void> {
  const sized = (body: string): string => `\0\0\0${String.fromCharCode(body.length + 4)}${body}`;
  const answers = STEPS.map(() => "");
  const client: Program = async (host) => {
    await host.timers.sleep(STEP_US / 2);
    for (const [i, { sql }] of STEPS.entries()) {
      await host.timers.sleep(STEP_US);
      const onData = (bytes: Uint8Array): void => {
        answers[i] += Buffer.from(bytes).toString("latin1");
      };
      const connection = await host.net.connect({ host: "n1", port: 5432 }, () => ({ onData }));
      connection.write(Buffer.from(`${sized("\0\x03\0\0user\0postgres\0\0")}Q${sized(`${sql}\0`)}`, "latin1"));
    }
  };
  const { lines } = await simulate(
    { n1: postgres({ engine: "pglite", argv: ["--sql", SCHEMA] }), c1: client },
    async (control) => {
      for (const [i, { before }] of STEPS.entries()) {
        await control.run((i + 1) * STEP_US);
        if (i > 0) {
          expect(control.stateOf("n1")).toBe("down");
          control.boot("n1");
        }
        await control.run((i + 1.4) * STEP_US);
        before?.(control);
      }
      await control.run((STEPS.length + 1) * STEP_US);
    },
  );
  expect(lines.filter((line) => line.includes("backend failed"))).toEqual([
    expect.stringContaining("EIO"),
    expect.stringContaining("call stack"),
  ]);
  expect(lines.filter((line) => line.includes("Postgres listens"))).toHaveLength(STEPS.length);
  // Only the startup is answered with ReadyForQuery: no failed statement looks complete.
  for (const answer of answers.slice(0, -1)) expect(answer.split("Z\0\0\0\x05").length).toBeLessThanOrEqual(2);
  expect(answers.at(-1)).toContain("row kept");
}
