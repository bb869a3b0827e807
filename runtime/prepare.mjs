// The `prepare` script. npm runs it when it installs Seedbed from a git URL or a directory, where dist/ must be built,
// and also after every install in a clone, which runs from its sources and needs no build.
import { execSync } from "node:child_process";
import * as fs from "node:fs";

const project = process.env.npm_config_local_prefix ?? process.env.INIT_CWD;
const isOwnInstall = project !== undefined && fs.realpathSync(project) === fs.realpathSync(".");
if (!isOwnInstall) execSync("npm run -s build", { stdio: ["ignore", 2, 2] });
