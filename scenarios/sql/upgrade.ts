/**
 * The scenario sql-upgrade: like sql-served, but the server starts on an older build of Seedbed and is upgraded to this
 * build.
 */
import { type Scenario, scenario } from "../../run/scenario.ts";
import { guest } from "../../servers/index.ts";
import { oldServer } from "../../runtime/guests/versions/old-build.ts";
import { OLD_BUILD } from "../listed.ts";
import { drawnWorkload } from "./drawn.ts";
import { PORT } from "./driver.ts";
import { driverOf } from "./front-end.ts";
import { listed } from "./index.ts";
import { sqlServed } from "./servers.ts";
import type { SqlContext } from "./settings.ts";
import { sqlClient } from "./workload.ts";

const OPTIONS = { argv: ["--listen", `0.0.0.0:${PORT}`], channels: ["sql.internal"], seesProject: false };

export const sqlUpgrade: Scenario = scenario({
  ...sqlServed,
  ...listed("sql-upgrade"),
  settings: {
    ...sqlServed.settings,
    hasRenames: { kind: "boolean", truePerMillion: 0, about: "renames and enumerations; 27e29984 refuses them" },
  },
  upgrade: { from: () => guest(oldServer(OLD_BUILD, "sql"), OPTIONS) },
  client: (host, given) => {
    const context = given as SqlContext; // Safe: the settings are those of sql-served.
    const deployment = {
      driver: driverOf(host, context),
      servers: context.nodes,
      isSingleNode: true,
      isUpgraded: true,
    };
    return sqlClient(host, context, drawnWorkload(context), deployment);
  },
  faults: { ...sqlServed.faults, kinds: [...sqlServed.faults.kinds, "upgrade"] },
});
