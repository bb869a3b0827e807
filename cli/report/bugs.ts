/** What a hunt came to: which bugs were found, after how many seeds, and by whom. */
import type { Bug } from "../../scenarios/bug.ts";
import type { HuntJudge, HuntResult } from "../../campaign/bugs/hunt.ts";
import type { KeptHunt } from "../../campaign/bugs/keep.ts";
import { table } from "./style.ts";

export function huntLines(results: readonly HuntResult[], by: HuntJudge): string[] {
  return by === "specification" ? describeBySpecification(results) : describe(results);
}

/** The bug catalogue: titles, how hard each bug is to find, and the scenario that finds it. */
export function catalogueLines(bugs: readonly Bug[]): string[] {
  return table(bugs.map((bug) => [`${bug.id}  ${bug.title}`, bug.difficulty, bug.scenario]));
}

/** One bug in the document of --json. */
export function huntJson(result: KeptHunt): unknown {
  return {
    id: result.id,
    scenario: result.scenario,
    median: result.median,
    starts: result.starts.map(({ caught, seeds, events, cpuMs, property, monitor, mismatch }, start) => ({
      caught,
      seeds,
      events,
      cpuMs: Math.round(cpuMs),
      property,
      monitor,
      repro: result.repros[start] ?? null,
      ...(mismatch === null ? {} : { mismatch }),
    })),
    clientOnly: { median: result.medianClient, starts: result.starts.map(({ client }) => client) },
  };
}

/** The action that the first failing run of each start was at, and the guard that was false. */
function describeBySpecification(results: readonly HuntResult[]): string[] {
  const head = ["bug", "caught", "median seeds", "max seeds", "action, location of its first false conjunct"];
  const rows = results.map((result) => {
    const caught = result.starts.filter((start) => start.caught);
    const places = caught.map(({ mismatch }) => `${mismatch?.action}${mismatch?.at == null ? "" : `, ${mismatch.at}`}`);
    return [
      result.id,
      `${caught.length}/${result.starts.length}`,
      result.median === null ? "-" : String(result.median),
      String(Math.max(0, ...result.starts.map(({ seeds }) => seeds))),
      [...new Set(places)].sort().join("; ") || "-",
    ];
  });
  return table([head, ...rows]);
}

function describe(results: readonly HuntResult[]): string[] {
  const head = ["bug", "caught", "median seeds", "max seeds", "caught by", "by history alone", "median seeds"];
  const rows = results.map((result) => {
    const caught = result.starts.filter((start) => start.caught);
    const clients = result.starts.filter(({ client }) => client.caught);
    const names = [...new Set(caught.map(({ property }) => property ?? ""))].sort();
    return [
      result.id,
      `${caught.length}/${result.starts.length}`,
      result.median === null ? "-" : String(result.median),
      String(Math.max(0, ...result.starts.map(({ seeds }) => seeds))),
      names.join(" ") || "-",
      `${clients.length}/${result.starts.length}`,
      result.medianClient === null ? "-" : String(result.medianClient),
    ];
  });
  return table([head, ...rows]);
}
