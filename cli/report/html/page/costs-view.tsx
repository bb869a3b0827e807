/** The chart of a campaign's costs: a bar for each ratio to the baseline, on a logarithmic scale from 1/8 to 8. */
import type { JSX } from "preact";
import type { CampaignPage } from "../page-data.ts";

const placeOf = (ratio: number): number => 50 * Math.max(-3, Math.min(3, Math.log2(ratio)));

export function CostsView({ page: { costs = [], costLimit } }: { readonly page: CampaignPage }): JSX.Element {
  return (
    <div class="wide costs">
      <h2>Costs against the baseline</h2>
      <p>
        Values are geometric means over the seeds. Bars run from 1/8 to 8 times, and a hollow one may be chance.
        {costLimit && ` The dashed line is the limit of ${costLimit.ratio}.`}
      </p>
      <table>
        {costs.map(({ cells, ratio, change }) => (
          <tr key={cells.join()}>
            {cells.map((cell, i) => (
              <td key={costs[0]?.cells[i]}>{cell}</td>
            ))}
            <td>
              <svg width="300" height="16" viewBox="-150 0 300 16" aria-hidden="true">
                <path class={`bar ${change}`} d={`M0 3H${placeOf(ratio)}v10H0z`} />
                <path d="M0 0v16" />
                {costLimit && <path class="limit" d={`M${placeOf(costLimit.ratio)} 0v16`} />}
              </svg>
            </td>
          </tr>
        ))}
      </table>
    </div>
  );
}
