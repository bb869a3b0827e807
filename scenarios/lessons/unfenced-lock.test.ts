import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { lessonUnfencedLock } from "./unfenced-lock.ts";

test("who pauses with the lock overwrites the next holder, unless the storage asks for a fencing token", async () => {
  const seed = "1";
  const unfenced = await run(lessonUnfencedLock, { seed });
  expect(unfenced.properties.filter(({ verdict }) => verdict !== "valid").map(({ name }) => name)).toEqual([
    "no-add-is-lost",
  ]);
  const fenced = await run(lessonUnfencedLock, { seed, settings: { hasFencing: true } });
  expect(fenced.verdict).toBe("held");
  expect(fenced.marks["lesson.fenced-off"]).toBeGreaterThan(0);
});
