/** The server kind for outside HTTP services. One host responds for all of them (docs/servers/outside.md). */
import type { ServerKind } from "../kind.ts";

export const HTTP: ServerKind = {
  title: "outside HTTP services",
  port: 443,
  host: "outside",
  program: null,
  example:
    '{ name: "one charge for each row", calls: "POST api.stripe.com/v1/charges", sql: "SELECT * FROM payments", holds: ({ calls, rows }) => calls.length === rows.length }',
};
