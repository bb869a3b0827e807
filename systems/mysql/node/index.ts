/** `seedbed/mysql/node`: the MySQL manager's driver for real MariaDB servers, and its files. See docs/mysql-cli.md. */
export { type MariadbDriver, type MariadbOptions, mariadbDriver } from "./driver.ts";
export { fileStore, routingFile } from "./file-store.ts";
export { type OpenManager, type OpenManagerOptions, openManager } from "./open.ts";
