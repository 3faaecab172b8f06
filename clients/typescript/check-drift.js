// Fail the build if src/schema.ts does not match the API of the Relay in this repository.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));
const python = `${root}.venv/bin/python`;

if (existsSync(python)) {
  const check = spawnSync(python, ["-m", "scripts.generate_typescript", "--check"], { cwd: root, stdio: "inherit" });
  process.exit(check.status ?? 1);
}
console.error("The types were not compared with the API. To compare them, run `make setup` in Relay's repository.");
