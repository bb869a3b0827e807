/** Declares tests for each flavour of server that is installed. */
import { afterAll, afterEach, describe, test } from "vitest";
import { FLAVOURS, type Flavour, runsEverything } from "./flavours.ts";
import { Servers } from "./servers.ts";
import { has } from "../setup/programs.ts";

type Declare = (name: string, body: () => Promise<void>, timeoutMs?: number) => void;

export type Suite = {
  readonly servers: Servers;
  readonly kind: Flavour["kind"];
  /** For a test that the flavours after the first run only with SEEDBED_TEST_MYSQL_ALL. */
  readonly test: Declare;
  readonly selected: Declare;
};

export function onEachFlavour(declare: (suite: Suite) => void): void {
  for (const kind of ["mariadb", "mysql"] as const) if (!has(kind)) test.skip(`${kind} is not installed`);
  for (const flavour of FLAVOURS)
    describe(flavour.name, () => {
      const servers = new Servers(flavour);
      afterEach(() => servers.clear(), 120_000);
      afterAll(() => servers.remove(), 120_000);
      declare({ servers, kind: flavour.kind, test: test.runIf(runsEverything(flavour)), selected: test });
    });
}
