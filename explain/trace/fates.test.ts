import { expect, test } from "vitest";
import { PURPOSE } from "../../sim/kernel.ts";
import { linksOfFates } from "./fates.ts";

test.each([
  ["net/n1>n2", "n1>n2"],
  ["tcp/n1>n2/1", "n1>n2"],
  ["tcp/n1>n2/1/back", "n2>n1"],
  ["tcp/n1>n2/strays", "n1>n2"],
])("a packet of the flow %s travels on the link %s", (flow, link) => {
  expect(linksOfFates([{ at: `${flow}#0:${PURPOSE.netFate}`, bits: 1000 }])).toEqual([link]);
});
