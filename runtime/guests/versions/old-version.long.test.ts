import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type Files, projects, runScript } from "../project.fixture.ts";
import { guest } from "../guest.ts";
import { oldServer } from "./old-build.ts";

const project = projects();
beforeAll(() => void vi.stubEnv("XDG_CACHE_HOME", path.dirname(project({ cache: "" }))));
afterAll(() => void vi.unstubAllEnvs());

const prints = (words: string): string => `console.log(${words}, __filename, process.cwd());`;
const manifest = JSON.stringify({ dependencies: { a: "*" } });
const lockOf = (versions: object): string =>
  JSON.stringify({
    packages: Object.fromEntries(
      Object.entries(versions).map(([name, version]) => [`node_modules/${name}`, { version }]),
    ),
  });

/** Commits `old` as v1, and then writes `current`. `entry` is the first of the old files. */
function repository(old: Files, current: Files = {}) {
  const entry = project({ ...old, ".gitignore": "node_modules\n.env" });
  const folder = entry.slice(0, -Object.keys(old)[0]!.length - 1);
  const git = (...words: string[]): string =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...words], {
      cwd: folder,
      encoding: "utf8",
      stdio: "pipe",
    });
  for (const words of ["init", "add .", "commit -m old", "tag v1"]) git(...words.split(" "));
  const write = (files: Files): void => {
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
      fs.writeFileSync(path.join(folder, name), text);
    }
  };
  write(current);
  return { entry, folder, git, write };
}

const linesOf = async (entry: string, options: object): Promise<readonly string[]> =>
  (await runScript(entry, options)).lines;
const V1 = { version: { revision: "v1" } };

test("a revision runs under the paths of the current version, and leaves the checkout and its index alone", async () => {
  const { entry, folder, git } = repository(
    { "src/main.js": prints('"old"'), "package.json": "{}", ".gitattributes": "src export-ignore" },
    // It imports a file above src/, so its /app is the whole project.
    { "src/main.js": prints('require("../word.js")'), "word.js": 'module.exports = "new";' },
  );
  const state = () => [
    git("status", "--short", "--ignored"),
    fs.readdirSync(`${folder}/.git`),
    git("ls-files", "--stage"),
  ];
  const before = state();
  expect(await linesOf(entry, V1)).toEqual(["old /app/src/main.js /app"]);
  expect(await linesOf(entry, {})).toEqual(["new /app/src/main.js /app"]);
  expect(state()).toEqual(before);
});

test("a revision reads the untracked files that the options name, and may have another entry file", async () => {
  const { folder } = repository(
    { "index.js": prints('require("fs").readFileSync(".env", "utf8")') },
    { "main.js": "", ".env": "A=1" },
  );
  const version = { revision: "v1", entry: `${folder}/index.js` };
  expect(await linesOf(`${folder}/main.js`, { version, files: ["./.env"] })).toEqual(["A=1 /app/index.js /app"]);
  expect(() => guest(`${folder}/main.js`, V1)).toThrow(/entry file of revision "v1" is missing.*add entry/);
});

test("a revision shares the packages while they are the same, and then asks for its own", async () => {
  const { entry, folder, write } = repository(
    { "main.js": prints('require("a")'), "package.json": manifest, "package-lock.json": lockOf({ a: "1" }) },
    { "package-lock.json": lockOf({ a: "1", b: "1" }), "node_modules/a/index.js": 'module.exports = "shared";' },
  );
  expect(await linesOf(entry, V1)).toEqual(["shared /app/main.js /app"]);
  write({ "package-lock.json": lockOf({ a: "2" }) });
  // By another name, since a process looks at each version once.
  const again = () => guest(entry, { version: { revision: "HEAD" } });
  expect(again).toThrow(/package-lock.json differs in a\. Run: \(cd .* && npm ci\)/);
  const exported = await Promise.resolve()
    .then(again)
    .catch(({ message }) => /cd '(.*)' &&/.exec(message)![1]);
  // That command must not reach the packages of the checkout.
  expect(fs.readdirSync(exported)).not.toContain("node_modules");
  expect(fs.existsSync(`${folder}/node_modules/a/index.js`)).toBe(true);
  fs.mkdirSync(`${exported}/node_modules`);
  expect(again).not.toThrow();
});

test.each([
  [{ "package.json": manifest }, { "package.json": '{ "dependencies": { "a": "2" } }' }, "package.json differs in a"],
  [{ "package.json": manifest, "yarn.lock": "1" }, { "yarn.lock": "2" }, "yarn install"],
  [{ "package.json": '{ "workspaces": ["a"] }' }, {}, "they link to the current sources"],
])("a revision does not share packages that may be new: %#", (old, current, message) => {
  expect(() => guest(repository({ "main.js": "", ...old }, current).entry, V1)).toThrow(message);
});

test("a revision is only ever the name of one commit", () => {
  const { entry, folder } = repository({ "main.js": "" });
  const attempt = (revision: string) => () => guest(entry, { version: { revision } });
  for (const revision of ["v2", "v1; touch made", "$(touch made)", "v1:main.js", "v1..v1"])
    expect(attempt(revision)).toThrow("There is no revision");
  for (const revision of ["--all", "v1\0"]) expect(attempt(revision)).toThrow("is not a git revision");
  expect(attempt("^v1")).toThrow("does not name one commit");
  expect(fs.existsSync(`${folder}/made`)).toBe(false);
  expect(() => guest(project({ "main.js": "" }), V1)).toThrow("needs a git repository");
});

test("a directory stands for the project, or for root", async () => {
  const old = project({ "src/main.js": prints('"old"'), "package.json": "{}" });
  const entry = project({ "src/main.js": "", "package.json": "{}" });
  const [directory, root] = [old, entry].map((file) => path.dirname(file));
  expect(await linesOf(entry, { version: { directory: `${directory}/..` } })).toEqual(["old /app/main.js /app"]);
  expect(await linesOf(entry, { version: { directory }, root })).toEqual(["old /app/main.js /app"]);
  expect(() => guest(entry, { version: { directory } })).toThrow("The directory stands for");
  expect(() => guest(entry, { version: { directory: `${directory}/gone` } })).toThrow("There is no directory");
  expect(() => guest(entry, { version: { directory: root }, root })).toThrow("holds the current version");
});

test("an old version that cannot have the same paths is refused", () => {
  const { entry } = repository(
    { "src/main.js": 'require("../a.js");', "a.js": "", "package.json": "{}" },
    { "src/main.js": "" },
  );
  expect(() => guest(entry, V1)).toThrow("Set root");
});

test.each(["v1", null, {}, { revision: "" }, { revision: "v1", directory: "." }, { tag: "v1" }])(
  "the version %j is refused",
  (version) => expect(() => guest(import.meta.filename, { version })).toThrow("version: expected { revision"),
);

test("an old build of Seedbed must be named, and have the server", () => {
  expect(() => oldServer("NO_SUCH_VARIABLE", "sql")).toThrow("Set NO_SUCH_VARIABLE");
  expect(() => oldServer("XDG_CACHE_HOME", "sql")).toThrow("has neither dist/systems/sql/node/guest.js nor");
});
