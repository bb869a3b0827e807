/** Whatever Seedbed writes, it reads: every command and reporter, on a failing folder of each workload. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { starterOf } from "../../cli/starter.ts";
import { FAULTY, SEEDS_MAX } from "../../workloads/toys.fixture.ts";
import { inProcess } from "./in-process.ts";
import { temporaryFolder } from "./seedbed.ts";

const SERIAL = ["lock", "election", "membership"];
const BUGS = [...new Map(FAULTY.toReversed().map(([workload, , edit]) => [workload, edit]))];

test.each(BUGS)("the failing folder of %s opens everywhere", async (workload, [from, to]) => {
  const cwd = temporaryFolder();
  const { files, scenario } = starterOf(workload);
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(cwd, name), text.replace(from, to));
  const expectCode = async (line, ...codes) => {
    const { code, stdout, stderr } = await inProcess(line.split(" "), { cwd });
    expect(codes, `${line}\n${stdout}${stderr}`).toContain(code);
  };
  const reporters = "--reporter progress,json,junit,github,html";
  const load = SERIAL.includes(workload) ? "" : " --set isOpenLoop=true";
  const search = `--seeds ${SEEDS_MAX} --base own --bail --workers 1 --no-shrink --shard 0/1${load}`;
  await expectCode(`campaign ${scenario} ${search} ${reporters} --out results`, 1);
  const [name] = fs.readdirSync(path.join(cwd, "results/failures"));
  const [repro, history] = ["repro.json", "history.jsonl"].map((file) => `results/failures/${name}/${file}`);
  await expectCode("report results", 0);
  await expectCode("merge results --out merged --reporter dot,junit,html", 1);
  await expectCode(`report ${repro} --out run.html`, 0);
  await expectCode(`replay ${repro}`, 1);
  await expectCode(`show ${repro}`, 0, 1);
  await expectCode(`diff ${repro} ${repro}`, 0);
  for (const format of ["perfetto", "shiviz", "edn"]) await expectCode(`export ${repro} --format ${format}`, 0);
  await expectCode(`shrink ${repro} --shrink-attempts 3 --workers 1 --out small.json`, 0, 1);
  await expectCode(`explain ${repro} --no-shrink --workers 1`, 1);
  await expectCode("replay small.json", 1);
  await expectCode(`keep ${repro}`, 0);
  await expectCode("corpus list", 0);
  if (workload === "key-value") await expectCode(`check ${history} --model kv`, 1);
});
