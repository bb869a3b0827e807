/**
 * `seedbed/mysql/node`: the MySQL manager's driver for real MariaDB and MySQL servers, and its files. See
 * systems/mysql/docs/mysql-cli.md.
 */
export { type MariadbDriver, type MariadbOptions, mariadbDriver, mariadbDriver as mysqlDriver } from "./driver.ts";
export { fileStore, routingFile } from "./file-store.ts";
export { type OpenManager, type OpenManagerOptions, openManager } from "./open.ts";
