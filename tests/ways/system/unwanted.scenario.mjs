// Every run of this scenario fails, so a campaign holds only if --grep leaves it out.
import { scenario } from "seedbed";
import { definition } from "./echo.scenario.mjs";

export const unwanted = scenario({
  ...definition(),
  name: "unwanted",
  node: () => (host) => host.always(false, "unwanted"),
});
