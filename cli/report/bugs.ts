/**
 * Formats the output of `seedbed bugs`: the bug catalogue, and which bugs were found, after how many seeds and by which
 * check.
 */
import type { Bug } from "../../scenarios/bug.ts";
import type { HuntOracle, HuntResult } from "../../campaign/bugs/hunt.ts";
import type { KeptHunt } from "../../campaign/bugs/keep.ts";
import { table } from "./style.ts";

export function huntLines(results: readonly HuntResult[], by: HuntOracle): string[] {
  return by === "specification" ? describeBySpecification(results) : describe(results);
}

/** Returns the bug catalogue as a table: each bug's title, how hard it is to find, and the scenario that finds it. */
export function catalogueLines(bugs: readonly Bug[]): string[] {
  return table(bugs.map((bug) => [`${bug.id}  ${bug.title}`, bug.difficulty, bug.scenario]));
}

/** Returns the search results of one bug, as `seedbed bugs run --json` prints them. */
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

/**
 * Returns the table for `--by specification`. For each bug it lists the TLA+ actions at which the first failing runs
 * mismatched, and the location of the false guard.
 */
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
