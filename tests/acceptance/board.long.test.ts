import { test } from "vitest";
import { FEATURES } from "./features.ts";
import { lazyProject } from "./project.ts";

const project = lazyProject("board");

test("two tabs edit one board, go offline and merge, with the peer's cursor and undo", async () => {
  await FEATURES.board(await project());
}, 600_000);
