/**
 * Runs before each file of the quick tests that share a process. That process keeps the guards, as the tool's runners
 * do, because installing them for each run takes longer than a short run. The isolated tests cover their removal.
 */
import { installGuards } from "../../runtime/guards/guards.ts";

installGuards();
