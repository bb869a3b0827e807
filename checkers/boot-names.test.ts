import { expect, test } from "vitest";
import { sentenceKind } from "../run/verdict/text-kinds.ts";
import { bootNames } from "./boot-names.ts";

test.each([
  ["n2", 1, "n1 and n2"],
  ["n1", 1, "n1 (boot 2) and n1 (boot 1)"],
  ["n1", 2, "n1 (boot 2) and n1 (earlier in boot 2)"],
])("names %s in boot %i, and leaves the kind of the failure as it was", (host, incarnation, expected) => {
  const names = bootNames({ host: "n1", incarnation: 2 }, { host, incarnation }).join(" and ");
  expect(names).toBe(expected);
  expect(sentenceKind(`${names} differ`, new Set())).toBe(sentenceKind("n1 and n1 differ", new Set()));
});
