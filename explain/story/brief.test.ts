import { expect, test } from "vitest";
import { brief } from "./brief.ts";

const message = (last) =>
  JSON.stringify({ type: "state", items: [..."abcdefghij"].map((id) => ({ id, isGone: id === last })) });

test("a long message is cut where it is unchanged", () => {
  expect(brief(message("i"), 80, [])).not.toContain("true");
  expect(brief(message("i"), 80, [], message("none"))).toMatch(/^\{type:state.*….*\{id:i, isGone:true\}/);
  expect(brief(message("i"), 500, [], message("none"))).not.toContain("…");
});
