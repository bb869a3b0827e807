import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, test, vi } from "vitest";
import { lessonCommand } from "./lesson.ts";

test("the lesson ends with a small failure, its reason and its page, as the tutorial shows", async () => {
  const before = process.cwd();
  const shown = /```text\n(shrunk from[^`]*)```/.exec(fs.readFileSync("docs/start/tutorial.md", "utf8"))![1]!;
  process.chdir(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-lesson-")));
  let text = "";
  const write = vi.spyOn(process.stdout, "write").mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    expect(await lessonCommand({ color: false })).toBe(0);
    for (const line of shown.split("\n")) expect(text).toContain(line);
    for (const name of ["repro.json", "shrunk.json", "report.html"])
      expect(fs.existsSync(path.join(".seedbed", "lesson", name))).toBe(true);
  } finally {
    write.mockRestore();
    process.chdir(before);
  }
});
