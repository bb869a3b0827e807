/** Renders a service's route report: a row for each route, and what was left untested. */
import type { JSX } from "preact";
import type { PageAccount } from "../page-data.ts";

export function AccountView({ account }: { readonly account: PageAccount }): JSX.Element {
  return (
    <section class="account">
      <h2>Routes of {account.scenario}</h2>
      {account.sections.map(({ title, routes }) => (
        <details key={title} open={routes.some(({ status }) => status !== "tested")}>
          <summary>{title}</summary>
          <table>
            {routes.map(({ route, status, reason }) => (
              <tr key={route} class={status === "untested" ? "unknown" : ""}>
                <td>{status}</td>
                <td>{route}</td>
                <td>{reason}</td>
              </tr>
            ))}
          </table>
        </details>
      ))}
      {account.remarks.map((remark) => (
        <p key={remark}>{remark}</p>
      ))}
    </section>
  );
}
