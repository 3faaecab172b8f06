// Build ES modules in dist, and CommonJS in dist/cjs.
import { spawnSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";

// The package named `typescript` is version 5, because openapi-typescript requires that.
const COMPILER = "node_modules/typescript-7/bin/tsc";

function tsc(...options) {
  const { status } = spawnSync(process.execPath, [COMPILER, ...options], { stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}

rmSync("dist", { recursive: true, force: true });
tsc("--declarationDir", "dist/cjs");
tsc("--outDir", "dist/cjs", "--module", "commonjs", "--declaration", "false", "--noCheck");
writeFileSync("dist/cjs/package.json", '{ "type": "commonjs" }\n');
// Both formats share one set of declarations, so that a `Relay` from one has the same type in the other.
for (const entry of ["index", "web"]) writeFileSync(`dist/${entry}.d.ts`, `export * from "./cjs/${entry}.js";\n`);
