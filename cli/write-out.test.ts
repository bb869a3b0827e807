import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, test } from "vitest";
import { UsageError } from "../runtime/command/errors.ts";
import { writeOut } from "./write-out.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-out-"));

test("a file that cannot be written whole keeps what it held", () => {
  const file = path.join(folder, "report.html");
  writeOut(file, "old");
  const entry = path.join(folder, "write.mts");
  const module = JSON.stringify(new URL("./write-out.ts", import.meta.url).href);
  fs.writeFileSync(
    entry,
    `import { writeOut } from ${module};\ntry { writeOut(${JSON.stringify(file)}, "x".repeat(3e6)); } catch (error) { console.log(error.message); }\n`,
  );
  // A limit on the size of files stands for the full disk.
  const script = `trap "" XFSZ; ulimit -f 1000; exec node runtime/boot.mjs "$0"`;
  expect(execFileSync("bash", ["-c", script, entry], { encoding: "utf8" })).toContain("cannot be written: EFBIG");
  expect(fs.readFileSync(file, "utf8")).toBe("old");
  expect(fs.readdirSync(folder).sort()).toEqual(["report.html", "write.mts"]);
});

test("a folder is refused as one, and a link stays a link", () => {
  expect(() => writeOut(folder, "x")).toThrow(UsageError);
  expect(() => writeOut(folder, "x")).toThrow("it is a folder");
  const [target, link] = [path.join(folder, "target"), path.join(folder, "link")];
  fs.writeFileSync(target, "old");
  fs.symlinkSync(target, link);
  writeOut(link, "new");
  expect(fs.readFileSync(target, "utf8")).toBe("new");
  expect(fs.lstatSync(link).isSymbolicLink()).toBe(true);
});

test("the records of a campaign are not written over", () => {
  const store = fs.mkdtempSync(path.join(folder, "store-"));
  for (const name of ["campaign.json", "results.jsonl"]) fs.writeFileSync(path.join(store, name), "old");
  expect(() => writeOut(path.join(store, "results.jsonl"), "new")).toThrow("is a record of a campaign");
  expect(fs.readFileSync(path.join(store, "results.jsonl"), "utf8")).toBe("old");
});
