import { test } from "vitest";
import { FEATURES } from "./features.ts";
import { lazyProject } from "./project.ts";

const project = lazyProject();

test("a client that misses a clean close fails, and the advice of the failure turns that fault off", async () => {
  await FEATURES.cleanClose(await project());
});
