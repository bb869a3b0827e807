/** The de-partition probe over an overlay that the test holds. */
import { expect, it } from "vitest";
import { simulate } from "../../../tests/membership/simulation.ts";
import { startRoutes } from "../route/routes.ts";
import { ROUTE_DEFAULTS } from "../route/options.ts";
import { sweep } from "../../../tests/sweep.ts";
import { startGm } from "./gm.ts";
import { GM_DEFAULTS } from "./options.ts";
import { startProbe } from "./probe.ts";

const OPTIONS = { probeUsMin: 1_000_000, sweepUs: 50_000_000, contacts: ["n1", "n2", "n6"] };

it("asks every lost node once in a sweep, from every node, whichever sweep it is", () =>
  simulate(
    { nodes: 9 },
    async (host, overlay) => {
      const gm = await startGm(host, overlay, GM_DEFAULTS);
      const routes = startRoutes(host, gm, ROUTE_DEFAULTS);
      startProbe({ host, overlay, gm, routes }, OPTIONS);
    },
    async ({ topology, names, run }) => {
      await run(5_000_000);
      expect(topology.recommended).toEqual([]);
      const parts = [names.slice(0, 2), names.slice(2)];
      for (const name of names) topology.isolate(name);
      for (const part of parts) topology.ring(part);
      await run(2_000_000);
      for (let round = 0; round < sweep(2, 3); round++) {
        topology.recommended.length = 0;
        await run(OPTIONS.sweepUs);
        for (const [part, others] of [parts, [...parts].reverse()]) {
          for (const self of part!) {
            const asked = topology.recommended.filter((probe) => probe.self === self).map(({ peer }) => peer);
            expect([...new Set(asked)].sort()).toEqual(others);
          }
        }
      }
    },
  ));
