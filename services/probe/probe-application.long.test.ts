import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";
import { application } from "../application.ts";
import { flowsText } from "../flows/file.ts";
import { probeApplication } from "./probe-application.ts";

test("races behind a mail, a signature and a timer are discovered, and are gone once fixed", async () => {
  const api = { entry: path.join(import.meta.dirname, "../fixtures/shop.cjs"), env: { PAY: "the-key" } };
  const { hosts, jobs, replayed } = await probeApplication({
    programs: { api },
    setup: [],
    client: null,
    engine: "seedbed",
    flows: [],
  });
  const flows = path.join(temporaryFolder(), "shop.flows.json");
  fs.writeFileSync(flows, flowsText([replayed[0].flow]));
  expect(fs.readFileSync(flows, "utf8")).not.toContain("the-key");
  expect(jobs).toMatchObject([{ name: expect.stringContaining("timeout remind"), clock: "25h" }]);
  const racesWith = async (more) => {
    const all = { ...hosts, api: { ...hosts.api, ...more } };
    const scenario = application({ name: "shop", hosts: all, flows, jobs, episodes: true, spareReplica: true });
    const lines = [];
    for (let i = 1; i <= scenario.service.episodes.count; i++) {
      // The first operation of a run races its step with itself.
      const workload = scenario.service.episodes.scenarioOf(i).operations().slice(0, 1);
      if (workload[0].f === "during") continue;
      const { episodes } = await run(scenario, { seed: `episodes/${i}`, workload });
      expect(episodes.untested).toEqual([]);
      lines.push(...episodes.findings.map(({ title }) => title), ...episodes.notes);
    }
    return lines.sort();
  };
  expect(await racesWith({})).toEqual(
    [/^POST \/invitations\/accept twice/, /^POST \/payments twice/, /^with two replicas .*JOB timeout remind/].map(
      (each) => expect.stringMatching(each),
    ),
  );
  expect(await racesWith({ env: { ...api.env, FIXED: "1" }, replicas: 2 })).toEqual([]);
});
