import { test } from "vitest";
import { boardKeepsAndErases, boardKeepsFocus, boardKeepsSteps, boardSurvives, boardUndoesOwnSteps } from "./board.ts";
import { FEATURES } from "./features.ts";
import { lazyProject } from "./project.ts";

const project = lazyProject("board");

test("two tabs edit one board, go offline and merge, with the peer's cursor and undo", async () => {
  await FEATURES.board(await project());
});

test("an undo keeps the other tab's text, the usual keys work, and a deleted card is erased", async () => {
  await boardKeepsAndErases(await project());
});

test("the browser's own Undo, other keyboard layouts and input methods undo only the user's own step", async () => {
  await boardUndoesOwnSteps(await project());
});

test("a user's steps survive a peer's delete and its undo", async () => {
  await boardKeepsSteps(await project());
});

test("the focus stays where the user put it, and the other tab sees the caret where it is", async () => {
  await boardKeepsFocus(await project());
});

test("two tabs work offline, reload, and survive a killed server and a deploy that adds fields", async () => {
  await boardSurvives(await project());
});
