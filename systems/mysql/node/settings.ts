/** Checks the server settings on which the manager's guarantees depend. */
import { ServerError } from "../driver.ts";
import { dialectOf } from "./dialect.ts";
import { quoteText, type Session } from "./session.ts";
import { readReplica } from "./status.ts";

/** Throws ServerError if a setting is wrong. Returns the server's ids, such as "server_id 7", which must be unique. */
export async function checkSettings(session: Session): Promise<readonly string[]> {
  const { required, filters, showReplicas } = dialectOf(session);
  const refuse = (detail: string): ServerError => new ServerError("failed", session.server, detail);
  const identity = ["server_id", "server_uuid"];
  const names = [...Object.keys(required), ...identity].map(quoteText);
  const rows = await session.rows(`SHOW GLOBAL VARIABLES WHERE Variable_name IN (${names.join()})`);
  const values = new Map(rows.map((row) => [row["Variable_name"], row["Value"] ?? ""]));
  const wrong = Object.entries(required).filter(([name, value]) => values.get(name) !== value);
  const needs = wrong.map(([name, value]) => `${name}=${value || "''"} (it is ${values.get(name)})`).join(", ");
  if (wrong.length > 0) throw refuse(`the manager needs ${needs}`);
  await readReplica(session, showReplicas);
  const found = await filters(session);
  if (found.length > 0) throw refuse(`the manager needs every write to be replicated. Remove ${found.join(", ")}`);
  return identity.filter((name) => values.has(name)).map((name) => `${name} ${values.get(name)}`);
}
