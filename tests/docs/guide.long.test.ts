/** Follows the guide and the skill literally, with the installed package. guide.ts has the conventions of blocks. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Project } from "../acceptance/project.ts";
import { CONTINUING_PAGES, guidePages, isShownAs } from "./guide.ts";
import { blocksOf, readPage, SKILL } from "./pages.ts";

const project = Project.create();
beforeAll(() => project.addSeedbed());
afterAll(() => project.remove());

/** Flags that change no output, but keep real time from cutting a campaign short on a busy machine. */
function flagsFor(command: string): string {
  if (/^seedbed (explain|shrink) /.test(command)) return " --workers 1";
  if (!command.startsWith("seedbed campaign ")) return "";
  return ` --workers 1 --run-timeout 3m${command.includes("--no-shrink") ? "" : " --shrink-attempts 2000"}`;
}

let id = "";

/** Runs a line of a page, checks its exit code, and returns its stdout. */
async function run(line: string): Promise<string> {
  // The project's programs are on the PATH, and npx would only add its own start-up time.
  const [, command, exitCode = "0"] = /^(?:npx )?(.*?)(?:\s+# exit (\d+))?$/.exec(line)!;
  const { code, stdout, output } = await project.run(command.replace(/\bID\b/, id) + flagsFor(command));
  expect(code, `${line}\n${output}`).toBe(Number(exitCode));
  id = /corpus fixed ([\da-f]+)$/m.exec(stdout)?.[1] ?? id;
  return stdout;
}

function applyDiff(file: string, lines: readonly string[]): void {
  const without = (sign: string) => lines.flatMap((line) => (line.startsWith(sign) ? [] : line.slice(1))).join("\n");
  expect(project.read(file)).toContain(without("+"));
  project.write({ [file]: project.read(file).replace(without("+"), without("-")) });
}

test.each([...guidePages(), ...CONTINUING_PAGES, SKILL])(
  "the commands of %s give the exit codes and the output that it shows",
  async (page) => {
    let output = "";
    for (const { info, text, line } of blocksOf(readPage(page))) {
      const [language, name] = info.split(" ");
      const lines = text.trimEnd().split("\n");
      if (info === "sh guide") {
        output = "";
        for (const command of lines) output += await run(command);
      } else if (info === "text") {
        expect.soft(isShownAs(output, text), `${page}:${line} differs from the output:\n${output}`).toBe(true);
      } else if (language === "diff") applyDiff(name, lines);
      else if (language === "yaml" && name !== undefined) expect(project.read(name)).toContain(text);
      else if (name?.includes(".")) project.write({ [name]: text });
      else expect(["sh long", "yaml"]).toContain(info);
    }
    expect(output, "the page runs no command").not.toBe("");
  },
);
