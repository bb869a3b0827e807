// Run under this name, the service creates its accounts and exits.
require("./bank.cjs");
