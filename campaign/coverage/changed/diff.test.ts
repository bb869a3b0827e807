import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { changedLines } from "./diff.ts";

const TEN = Array.from({ length: 10 }, (_, i) => `call(${i + 1});\n`).join("");

function repository({ isInitialized = true } = {}) {
  const top = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-diff-")));
  onTestFinished(() => fs.rmSync(top, { recursive: true }));
  const git = (...words: string[]) =>
    execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.com", ...words], { cwd: top, stdio: "pipe" });
  const write = (files: Record<string, string>) => {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(path.dirname(path.join(top, name)), { recursive: true });
      fs.writeFileSync(path.join(top, name), text);
    }
  };
  const commit = (files: Record<string, string>) => {
    write(files);
    git("add", "-A");
    git("commit", "-m", "step");
  };
  /** The changed lines among the first ten of each file. */
  const changed = (ref = "", folder = "") =>
    Object.fromEntries(
      [...changedLines(ref, path.join(top, folder))].map(([file, lines]) => [
        path.relative(top, file),
        [1, 2, 3, 4, 5, 6, 7, 8, 9, 10].filter((line) => lines.has(line)).join(),
      ]),
    );
  if (isInitialized) git("init", "--initial-branch=main");
  return { top, git, write, commit, changed };
}

const ALL = "1,2,3,4,5,6,7,8,9,10";

test("uncommitted changes of files with any name, seen from a subfolder and despite the user's configuration", () => {
  const { git, write, commit, changed, top } = repository();
  const names = ["app/a b é.ts", 'app/"quoted"\t.js', "other/x.cjs"];
  commit({ ...Object.fromEntries(names.map((name) => [name, TEN])), "gone.js": "gone();\n", ".gitignore": "dist\n" });
  for (const setting of [
    "diff.relative=true",
    "diff.mnemonicPrefix=true",
    "color.ui=always",
    "diff.interHunkContext=9",
  ])
    git("config", ...setting.split("="));
  write(Object.fromEntries(names.map((name) => [name, TEN.replace("call(2)", "++ b").replace("call(7)", "other()")])));
  write({ "app/new.mjs": TEN, "dist/a.js": TEN, "node_modules/p/a.js": TEN, "notes.md": TEN });
  fs.rmSync(path.join(top, "gone.js"));
  expect(changed("", "app")).toEqual({ ...Object.fromEntries(names.map((name) => [name, "2,7"])), "app/new.mjs": ALL });
});

test("a rename, new line endings and a removed comment change no line, and removed code changes its neighbours", () => {
  const { git, write, commit, changed } = repository();
  commit({ "old.ts": TEN, "crlf.js": `a();\n${TEN}`, "comment.js": `a();\n// note\nb();\n`, "cut.js": `b();\n${TEN}` });
  git("mv", "old.ts", "new.ts");
  write({
    "new.ts": TEN.replace("call(4)", "other()"),
    "crlf.js": `a();\n${TEN}`.replaceAll("\n", "\r\n"),
    "comment.js": "a();\nb();\n",
    "cut.js": `b();\n${TEN}`.replace("call(5);\n", ""),
  });
  expect(changed()).toEqual({ "new.ts": "4", "comment.js": "", "cut.js": "5,6" });
});

test("a branch is compared with the commit at which it left the reference", () => {
  const { git, commit, changed } = repository();
  commit({ "a.js": TEN });
  git("branch", "feature");
  commit({ "a.js": TEN.replace("call(1)", "onMain()") });
  git("checkout", "feature");
  commit({ "a.js": TEN.replace("call(9)", "onBranch()") });
  expect([changed(), changed("main")]).toEqual([{}, { "a.js": "9" }]);
});

test("without commits, every file is new", () => {
  const { git, write, changed } = repository();
  write({ "staged.js": TEN, "untracked.js": TEN });
  git("add", "staged.js");
  expect(changed()).toEqual({ "staged.js": ALL, "untracked.js": ALL });
});

test("the errors say what to do", () => {
  expect(() => repository({ isInitialized: false }).changed()).toThrow(/needs a git repository.*Run git init/);
  const { git, commit, changed, top } = repository();
  commit({ "a.js": "a();\n" });
  commit({ "a.js": TEN });
  for (const ref of ["--output=stolen", "^main", "main~1..main", "kv"])
    expect(() => changed(ref)).toThrow("has no commit");
  expect(fs.readdirSync(top)).toEqual([".git", "a.js"]);
  git("clone", "--depth=1", `file://${top}`, "shallow");
  expect(() => changed("HEAD~1", "shallow")).toThrow("git fetch --unshallow");
});
