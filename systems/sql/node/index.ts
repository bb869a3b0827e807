/** `seedbed/sql/node`: the parts of the SQL layer that need Node. See docs/systems/sql.md. */
export { loadParser } from "./parser.ts";
export { scramAuthenticator } from "./scram.ts";
