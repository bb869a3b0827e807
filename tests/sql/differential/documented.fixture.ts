/** The differences from Postgres that systems/sql/docs/sql.md lists and that generated statements can show. */
import { type Compared, isDifferent } from "./compare.fixture.ts";

/** What operands of random types can run into, outside the supported SQL. */
const REFUSALS: readonly RegExp[] = [
  /input other than ISO 8601$/,
  /this form of interval input$/,
  /multidimensional arrays$/,
  /function substring\((text|character|unknown).*, (text|character|unknown)/,
];

function isRefusal({ statement, seedbed }: Compared): boolean {
  const isRefused = statement.kind === "illTyped" && seedbed.error === "0A000";
  return isRefused && REFUSALS.some((feature) => feature.test(seedbed.message!));
}

/** Postgres may report the type modifier of the branch that its planner keeps. */
function isModifierOfBranch(compared: Compared): boolean {
  const { statement, postgres, seedbed } = compared;
  if (!/CASE|COALESCE/.test(statement.text) || postgres.columns === undefined) return false;
  const columns = postgres.columns.map((column, index) =>
    seedbed.columns?.[index]?.endsWith(" -1") ? column.replace(/ \d+$/, " -1") : column,
  );
  return !isDifferent({ ...compared, postgres: { ...postgres, columns } });
}

export function isDocumented(compared: Compared): boolean {
  return isRefusal(compared) || isModifierOfBranch(compared);
}
