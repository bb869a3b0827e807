// Makes a project that has the package, the table, and the correct systems in a form that the table can change.
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

const HERE = path.dirname(fileURLToPath(import.meta.url));

export async function stage(installed, project) {
  const at = (...names) => path.join(project, ...names);
  const edit = (file, change) => fs.writeFileSync(at(file), change(fs.readFileSync(at(file), "utf8")));
  fs.writeFileSync(at("package.json"), '{ "type": "module" }');
  fs.cpSync(HERE, project, { recursive: true });
  fs.cpSync(path.join(HERE, "../../workloads/fixtures/correct.scenario.mjs"), at("correct.scenario.mjs"));
  fs.cpSync(path.join(installed, "examples/workloads"), at("guest"), { recursive: true });
  fs.cpSync(path.join(installed, "examples/go-workloads"), at("go"), { recursive: true });

  // In these copies, a workload returns its definition instead of a scenario.
  const names = Object.keys(await import(pathToFileURL(path.join(installed, "dist/workloads/index.js"))));
  const captures = names.map((name) => `export const ${name} = (definition) => ({ workload: "${name}", definition });`);
  fs.writeFileSync(at("capture.mjs"), captures.join("\n"));
  const capture = JSON.stringify(pathToFileURL(at("capture.mjs")));
  for (const file of fs.readdirSync(project, { recursive: true })) {
    if (file.endsWith(".scenario.mjs"))
      edit(file, (text) => text.replace('"seedbed/workloads"', capture).replace(/\bgo\(("[^"]+")\)/, "$1"));
    if (file.endsWith(".participant.mjs")) fs.writeFileSync(at(`${file}.breakable.mjs`), breakableGuest(file));
    if (!file.endsWith("main.go")) continue;
    edit(file, breakableGo);
    fs.copyFileSync(at("go/redis.go"), at(path.dirname(file), "redis.go"));
    const module = `module toy\ngo 1.19\nrequire seedbed v0.0.0\nreplace seedbed => ${path.join(installed, "go")}\n`;
    fs.writeFileSync(at(path.dirname(file), "go.mod"), module);
  }
  // The link comes last, because the listing above would follow it.
  fs.mkdirSync(at("node_modules"));
  fs.symlinkSync(installed, at("node_modules", "seedbed"));
  fs.writeFileSync(
    at("model.mjs"),
    'export default (await import("./correct.scenario.mjs")).workload.definition.model;',
  );
}

/** The variables FUNCTION and BREAKAGE choose what is broken, here and in Go. */
function breakableGuest(file) {
  return `import * as functions from "./${path.basename(file)}";
    import { broken } from "../breakages.mjs";
    export default broken({ ...functions }, process.env.FUNCTION, process.env.BREAKAGE);`;
}

const GO_BREAKAGES = `
func broken(name string) (isSkipped bool, err error) {
	breakage := brokenOS.Getenv("BREAKAGE")
	if name != brokenOS.Getenv("FUNCTION") || brokenStrings.HasPrefix(breakage, "sometimes") && brokenRand.Intn(7) != 0 {
		return false, nil
	}
	for breakage == "loops" {
	}
	if brokenStrings.HasSuffix(breakage, "never returns") {
		select {}
	}
	if brokenStrings.HasSuffix(breakage, "throws") {
		return true, brokenErrors.New("broken on purpose")
	}
	return true, nil
}`;

function breakableGo(source) {
  const imports = 'import (\nbrokenErrors "errors"\nbrokenRand "math/rand"\nbrokenOS "os"\nbrokenStrings "strings"';
  const guarded = (head, name, types) => {
    const results = types.split(", ").map((type) => (type === "error" ? "err" : `*new(${type})`));
    const panics = results.includes("err") ? "" : "if err != nil { panic(err) };";
    const own = name[0].toLowerCase() + name.slice(1);
    return `${head} if isSkipped, err := broken("${own}"); isSkipped { ${panics} return ${results} };`;
  };
  const method = /^func \(\w+\) ([A-Z]\w*)\(.*\) \(?([\w, ]*\w)\)? +\{/gm;
  return source.replace("import (", imports).replace(method, guarded) + GO_BREAKAGES;
}
