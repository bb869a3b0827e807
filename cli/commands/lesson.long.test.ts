import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, test, vi } from "vitest";
import { lessonCommand } from "./lesson.ts";

const SHOWN = [
  "shrunk from 2 faults, 200 operations, 2 clients, 3 nodes, 1.58 s",
  "Needs 1 lost message. 20 of 20 reruns with other timing fail with it, 0 without.",
  "659.075 ms  #6   n1 loses its copy message to n2 (message fault)  <- fault",
  "1721.398 ms  #13  c1 completes read -> null  <- violation",
];

test("the lesson ends with a small failure, its reason and its page", async () => {
  const before = process.cwd();
  process.chdir(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-lesson-")));
  let text = "";
  const write = vi.spyOn(process.stdout, "write").mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    expect(await lessonCommand({ color: false })).toBe(0);
    for (const line of SHOWN) expect(text).toContain(line);
    for (const name of ["repro.json", "shrunk.json", "report.html"])
      expect(fs.existsSync(path.join(".seedbed", "lesson", name))).toBe(true);
  } finally {
    write.mockRestore();
    process.chdir(before);
  }
});
