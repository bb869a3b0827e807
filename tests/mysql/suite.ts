/** Declares tests for each flavour of server that is installed. */
import { afterAll, afterEach, describe, test } from "vitest";
import { FLAVOURS, type Flavour } from "./flavours.ts";
import { Servers } from "./servers.ts";
import { has } from "../setup/programs.ts";

export type Suite = {
  readonly servers: Servers;
  readonly kind: Flavour["kind"];
};

export function onEachFlavour(declare: (suite: Suite) => void): void {
  for (const kind of ["mariadb", "mysql"] as const) if (!has(kind)) test.skip(`${kind} is not installed`);
  for (const flavour of FLAVOURS)
    describe(flavour.name, () => {
      const servers = new Servers(flavour);
      afterEach(() => servers.clear());
      afterAll(() => servers.remove());
      declare({ servers, kind: flavour.kind });
    });
}
