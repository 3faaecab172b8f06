"""Compile TypeScript for Node.js."""

from tests.support.typescript import modules, tsc


def compile_for_node(directory, *files):
    tsc(directory, "--module", "node16", "--typeRoots", modules() / "@types", "--types", "node", *files)
