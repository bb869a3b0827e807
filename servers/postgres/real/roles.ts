/**
 * The roles that are created for programs. With `--role=ordinary`, row security applies to them. A program often runs
 * its own migrations, so they are superusers during the turns that change the schema. Only one backend runs at a time.
 */
import { message, SYNC } from "../wire.ts";
import type { Cluster } from "./cluster.ts";
import { tokensOf } from "./rewrite.ts";

/** The `application_name` of the sessions that load `.sql` files. They are privileged throughout. */
export const SETUP_CLIENT = "seedbed-setup";

/** Within a transaction, a backend notices a change of its role only when it takes a lock that it does not hold. */
export const REFRESH: Buffer = Buffer.concat([
  message("P", "seedbed", "SELECT pg_catalog.pg_relation_size('pg_catalog.pg_shseclabel')", Buffer.alloc(2)),
  message("B", "seedbed", "seedbed", Buffer.alloc(6)),
  message("E", "seedbed", 0),
  ...["Pseedbed", "Sseedbed"].map((name) => message("C", name)),
  SYNC,
]);

/** Its members are the ordinary roles. */
const GROUP = "seedbed_ordinary";
const ADMINISTRATION =
  /\b(?:create(?!\s+temp)|alter|drop|comment\s+on|grant|revoke|truncate|refresh|reindex|set\s+(?:local\s+|session\s+)?(?:role|session_replication_role))\b/i;

export function needsPrivileges(sql: string): boolean {
  if (!ADMINISTRATION.test(sql)) return false;
  const texts = tokensOf(sql).map(({ text }) => text);
  return texts.some((text, i) => {
    if (i > 0 && texts[i - 1] !== ";") return false;
    const at = texts
      .slice(i, i + 4)
      .join(" ")
      .search(ADMINISTRATION);
    return at === 0 || (at > 0 && /^do$/i.test(text));
  });
}

export class Roles {
  readonly areOrdinary: boolean;
  readonly #cluster: Cluster;
  /** Null while unknown. */
  #arePrivileged: boolean | null = null;

  constructor(cluster: Cluster, areOrdinary: boolean) {
    this.#cluster = cluster;
    this.areOrdinary = areOrdinary;
  }

  create(identifier: string): void {
    if (this.areOrdinary && this.#cluster.query(`SELECT to_regrole('${GROUP}')`)[0] === "")
      this.#cluster.query(`CREATE ROLE ${GROUP} IN ROLE pg_read_all_data, pg_write_all_data`);
    this.#cluster.query(`CREATE ROLE ${identifier} ${this.areOrdinary ? `IN ROLE ${GROUP}` : "SUPERUSER"} LOGIN`);
    this.#arePrivileged = null;
  }

  /** Call it before a backend runs. */
  setPrivileged(arePrivileged: boolean): void {
    if (!this.areOrdinary || arePrivileged === this.#arePrivileged) return;
    // ALTER ROLE would wait for a session that has altered the role in its open transaction.
    const members = `FROM pg_authid WHERE rolsuper <> ${arePrivileged}
      AND oid IN (SELECT member FROM pg_auth_members WHERE roleid = to_regrole('${GROUP}'))`;
    const skipped = this.#cluster.query(`UPDATE pg_authid SET rolsuper = ${arePrivileged}
      WHERE oid IN (SELECT oid ${members} FOR UPDATE SKIP LOCKED); SELECT oid ${members}`);
    this.#arePrivileged = skipped.length === 0 ? arePrivileged : null;
  }
}
