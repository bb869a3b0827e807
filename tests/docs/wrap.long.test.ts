import { expect, test } from "vitest";
import { rewrappedPages } from "./wrap.ts";

test("npm run format would change no page", async () => {
  expect([...(await rewrappedPages()).keys()]).toEqual([]);
});
