/** The runner process of a mutation test. At most one mutant is active in it, from before the first module is loaded. */
import type { Scenario } from "../../run/scenario.ts";
import type { FromRunner, Outcome, Request } from "./protocol.ts";
import { installSwitch, SWITCH_VARIABLE, type SwitchOptions } from "./switch.ts";

type Judged = Pick<Outcome, "verdict" | "digest" | "programs" | "properties">;

const REASON_LINES_MAX = 2;
const REASON_LENGTH_MAX = 300;

const { hits, loaded } = installSwitch(JSON.parse(process.env[SWITCH_VARIABLE]!) as SwitchOptions);
const reported = new Set<number>();
const scenarios = new Map<string, Scenario>();
let reportedCpuMs = 0;

/**
 * Imports Seedbed's own modules. They may be instrumented too, so this must happen after the mutant switch is
 * installed.
 */
async function loadTool(): Promise<typeof import("../catalog.ts") & typeof import("../../run/execute.ts")> {
  (await import("../../runtime/guards/guards.ts")).installGuards();
  return { ...(await import("../catalog.ts")), ...(await import("../../run/execute.ts")) };
}

let tool: ReturnType<typeof loadTool> | null = null;

async function judge(request: Request): Promise<Judged> {
  tool ??= loadTool();
  const { loadScenario, execute } = await tool;
  if (request.type === "load") {
    scenarios.set(request.scenario.name, await loadScenario(request.scenario));
    return { verdict: "held", digest: null, properties: [] };
  }
  const { scenario, input, ...options } = request.job;
  const { verdict, digest, programs, properties } = (await execute(scenarios.get(scenario.name)!, input, options))
    .result;
  const deciding = properties.filter((each) => each.verdict === (verdict === "failed" ? "invalid" : "unknown"));
  return {
    verdict,
    digest,
    programs,
    properties: deciding.map(({ name, reason }) => ({ name, reason: shortened(reason) })),
  };
}

function thrown(error: unknown): Judged {
  const reason = shortened(error instanceof Error ? error.message : String(error));
  return { verdict: "error", digest: null, properties: [{ name: "error", reason }] };
}

/**
 * Shortens an error message to one line. Stack frames are dropped, since their line numbers refer to instrumented
 * files.
 */
function shortened(text: string): string {
  const lines = text.split("\n").filter((line) => !/^\s*at /.test(line));
  return lines
    .slice(0, REASON_LINES_MAX)
    .map((line) => line.trim().replace(/[.:]$/, ""))
    .join("; ")
    .slice(0, REASON_LENGTH_MAX);
}

function answer(judged: Judged): void {
  const { user, system } = process.cpuUsage();
  const cpuMs = Math.ceil((user + system) / 1000) - reportedCpuMs;
  reportedCpuMs += cpuMs;
  const fresh = [...loaded.keys()].filter((file) => loaded[file] === 1 && !reported.has(file));
  for (const file of fresh) reported.add(file);
  send({ ...judged, cpuMs, hits: [...hits.entries()].filter(([, count]) => count > 0), loaded: fresh });
  hits.fill(0);
}

function send(message: FromRunner): void {
  process.send?.(message);
}

process.on("message", (request: Request) => void judge(request).catch(thrown).then(answer));
process.on("disconnect", () => process.exit(0));
send("ready");
