/** The chart of a campaign's costs: a bar for each ratio to the baseline, on a logarithmic scale. */
import type { JSX } from "preact";
import type { PageCosts } from "../page-data.ts";

/** The ratio at the end of the scale, and the distance of that from the axis in pixels. */
const SCALE = { ratio: 8, width: 150 };

const placeOf = (ratio: number): number =>
  SCALE.width * (1 + Math.max(-1, Math.min(1, Math.log(ratio) / Math.log(SCALE.ratio))));

export function CostsView({ costs }: { readonly costs: PageCosts }): JSX.Element {
  const { baseline, limit, heads, rows } = costs;
  const classOf = (column: number): string => (column >= 2 && column < heads.length - 1 ? "number" : "");
  return (
    <div class="wide costs">
      <h2>Costs against {baseline} (grey: no change beyond chance)</h2>
      <table>
        <thead>
          <tr>
            {heads.map((head, i) => (
              <th key={head} class={classOf(i)}>
                {head}
              </th>
            ))}
            <th>
              from 1/{SCALE.ratio} to {SCALE.ratio} times{limit !== undefined && `; dashed: the limit of ${limit}`}
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ cells, ratio, change = "" }) => (
            <tr key={cells.join()}>
              {cells.map((cell, i) => (
                <td key={heads[i]} class={classOf(i)}>
                  {cell}
                </td>
              ))}
              <td>
                <svg width={2 * SCALE.width} height="16" role="img" aria-label={`${ratio} times`}>
                  <path class={`bar ${change}`} d={`M${SCALE.width} 3H${placeOf(ratio)}v10H${SCALE.width}z`} />
                  <path d={`M${SCALE.width} 0v16`} />
                  {limit !== undefined && <path stroke-dasharray="2" d={`M${placeOf(limit)} 0v16`} />}
                </svg>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
