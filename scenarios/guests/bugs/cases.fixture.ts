/** The witness of the production host's bugs: a program on that host, as a guest, in every state that a crash can leave. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { scriptTasks } from "../../../cli/crash/scripts.ts";
import { checkTasks } from "../../../run/crash/check-tasks.ts";
import type { Case, Verdict } from "../../witness.fixture.ts";

const SCRIPT = `
  const { host } = await openHost({ directory: "state" });
  console.log("booted");
  const file = await host.disk.open("/file", { create: true });
  await host.disk.syncDir("/");
  console.log("named");
  await file.write(0, Uint8Array.of(1));
  await file.sync();
  console.log("synced");
  await file.writeAndSync(1, Uint8Array.of(2));
  console.log("written");`;

const VERIFIER = `
  const done = readFileSync(0, "utf8");
  const fail = (name) => { throw new Error("host." + name); };
  const { host } = await openHost({ directory: "state" }).catch(() => fail("opens"));
  if (done.includes("booted") && host.boot.incarnation === 1) fail("counts-boots");
  if (done.includes("named")) {
    const file = await host.disk.open("/file").catch(() => fail("keeps-name"));
    const bytes = await file.read({ offset: 0, length: 2 });
    if (done.includes("synced") && bytes[0] !== 1) fail("keeps-synced");
    if (done.includes("written") && bytes[1] !== 2) fail("keeps-written");
  }`;

async function check(root: string): Promise<Verdict> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-host-witness-"));
  const write = (name: string, body: string): string => {
    const from = JSON.stringify(path.join(root, "runtime/real/host.ts"));
    const imports = `import { readFileSync } from "node:fs";\nimport { openHost } from ${from};`;
    fs.writeFileSync(path.join(folder, name), `${imports}\n${body}\n`);
    return path.join(folder, name);
  };
  try {
    const [script, verifier] = [write("script.mjs", SCRIPT), write("verifier.mjs", VERIFIER)];
    const options = { recoveryChecksMax: 20 };
    const report = await checkTasks(scriptTasks({ script, verifier, env: {}, files: [], options }), options);
    const named = /Error: (host\.[a-z-]+)/.exec(report.failure?.reason ?? "")?.[1] ?? report.verdict;
    return { violated: report.verdict === "held" ? [] : [named], told: report.text };
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

/** All cases share the check of the sources. */
const verdicts = new Map<string, Promise<Verdict>>();

function witness(root: string): Promise<Verdict> {
  if (!verdicts.has(root)) verdicts.set(root, check(root));
  return verdicts.get(root)!;
}

export const CASES: { readonly [id: string]: Case } = {
  "HOST-1": { witness, breaks: ["host.keeps-synced"] },
  "HOST-2": { witness, breaks: ["host.keeps-written"] },
  "HOST-3": { witness, breaks: ["host.keeps-name"] },
  "HOST-4": { witness, breaks: ["host.opens"] },
  "HOST-5": { witness, breaks: ["host.counts-boots"] },
  "HOST-6": { witness, breaks: ["host.counts-boots"] },
};
