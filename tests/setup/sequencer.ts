/** A fresh clone has no record of durations, and a slow file that starts last would leave the other workers idle. */
import * as path from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** The long tests that take over a minute. Those that mostly wait are spread among those that compute. */
const SLOWEST: readonly string[] = [
  "tests/acceptance/vitest",
  "tests/acceptance/processes",
  "scenarios/guests/packages",
  "tests/cli/queue",
  "tests/acceptance/layouts",
  "tests/guests/drivers",
  "tests/live/live",
  "tests/acceptance/package",
  "tests/acceptance/guides",
  "tests/supervisor/serve",
  "tests/acceptance/commands",
  "tests/acceptance/episodes",
  "tests/cli/regression",
  "tests/live/targets",
  "tests/guests/try",
  "tests/acceptance/lost-update",
  "tests/output/golden",
  "tests/neutrality",
  "tests/explanations/golden",
  "tests/guests/states",
  "tests/acceptance/go",
  "campaign/bugs/directed",
  "tla/specs/specs",
  "tests/guests/packages",
  "tests/acceptance/tutorial-package",
  "tests/acceptance/published",
  "tests/acceptance/advice",
  "tests/guests/migrations",
  "tests/corpus",
  "tests/acceptance/suggestions",
  "tests/cli/campaign",
  "tests/docs/guide",
  "tests/docs/workflows",
  "scenarios/sql/sql",
].map((name) => `${name}.long.test.ts`);

export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification): number => {
      const rank = SLOWEST.indexOf(path.posix.relative(this.ctx.config.root, moduleId));
      return rank < 0 ? SLOWEST.length : rank;
    };
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b));
  }
}
