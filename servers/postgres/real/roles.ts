/**
 * Manages the Postgres roles that are created for programs. With `--role=ordinary`, row security applies to them.
 * Programs often run their own migrations, so these roles become superusers while a statement changes the schema. That
 * is safe because only one backend runs at a time.
 */
import { message, SYNC } from "../wire.ts";
import type { Cluster } from "./cluster.ts";
import { tokensOf } from "./rewrite.ts";

/** The `application_name` of the sessions that load `.sql` files. These sessions always have superuser privileges. */
export const SETUP_CLIENT = "seedbed-setup";

/**
 * Messages that make a backend notice a change of its role's privileges. Inside a transaction, it does so only when it
 * takes a lock that it does not yet hold.
 */
export const REFRESH: Buffer = Buffer.concat([
  message("P", "seedbed", "SELECT pg_catalog.pg_relation_size('pg_catalog.pg_shseclabel')", Buffer.alloc(2)),
  message("B", "seedbed", "seedbed", Buffer.alloc(6)),
  message("E", "seedbed", 0),
  ...["Pseedbed", "Sseedbed"].map((name) => message("C", name)),
  SYNC,
]);

/** The group role to which all non-superuser roles of programs belong. */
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
  /** True if the programs' roles are currently superusers. Null if that is unknown. */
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

  /** Grants or revokes superuser status for the ordinary roles. Call it before letting a backend run. */
  setPrivileged(arePrivileged: boolean): void {
    if (!this.areOrdinary || arePrivileged === this.#arePrivileged) return;
    // Update pg_authid directly, skipping locked rows: ALTER ROLE would wait for a session that has altered the role in
    // an open transaction.
    const members = `FROM pg_authid WHERE rolsuper <> ${arePrivileged}
      AND oid IN (SELECT member FROM pg_auth_members WHERE roleid = to_regrole('${GROUP}'))`;
    const skipped = this.#cluster.query(`UPDATE pg_authid SET rolsuper = ${arePrivileged}
      WHERE oid IN (SELECT oid ${members} FOR UPDATE SKIP LOCKED); SELECT oid ${members}`);
    this.#arePrivileged = skipped.length === 0 ? arePrivileged : null;
  }
}
