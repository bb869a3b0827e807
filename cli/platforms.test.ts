import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { constants, osConstants } from "../runtime/guests/platform/constants.ts";
import { shellPath } from "../runtime/text/shell.ts";
import { changedSources, hashCode } from "../runtime/sources/sources.ts";
import { expandWords } from "./windows-words.ts";

test.runIf(process.platform + process.arch === "linuxx64")("guests have the constants of this Node, in order", () => {
  expect(JSON.stringify([constants, osConstants])).toBe(JSON.stringify([fs.constants, os.constants]));
});

test("code with CRLF matches its hash with LF, and the one that earlier releases recorded", () => {
  const [lf, crlf, other] = ["a\n", "a\r\n", "b\n"].map((text) => createHash("sha256").update(text).digest("hex"));
  const now = hashCode(Buffer.from("a\r\n"));
  expect(changedSources({ lf, crlf, other }, { lf: now, crlf: now, other: now })).toEqual(["other"]);
});

test("on Windows, paths are expanded and quoted for its shells", () => {
  const { platform } = process;
  onTestFinished(() => void Object.defineProperty(process, "platform", { value: platform }));
  Object.defineProperty(process, "platform", { value: "win32" });
  expect(["a\\b", "C:\\a b", "a,b", "$a"].map(shellPath).join(" ")).toBe(`a/b "C:/a b" "a,b" '$a'`);
  const words = expandWords("campaign 'c*' c* --bail cl*/main.t* --grep *.md".split(" "));
  expect(words.join(" ")).toBe("campaign c* c* --bail cli/main.ts --grep *.md");
});
