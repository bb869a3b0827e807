/** `seedbed/sql/node`: the parts of the SQL layer that need Node. See systems/sql/docs/sql.md. */
export { loadParser } from "./parser.ts";
export { scramAuthenticator } from "./scram.ts";
