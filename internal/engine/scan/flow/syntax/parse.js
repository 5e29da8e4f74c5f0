// Parses the files 0, 1, and so on with tree-sitter, and writes each tree to N.tree. The arguments are the directory with
// node_modules, and a file that lists the grammar of each source.
//
// A tree has five 32-bit numbers for each node, parents first: type, field, start, end, and depth. names.json has the names.
"use strict";

const fs = require("node:fs");
const path = require("node:path");

const dir = path.join(process.argv[2], "node_modules/@vscode/tree-sitter-wasm/wasm");
const { Parser, Language } = require(path.join(dir, "tree-sitter.js"));

/** @type {Map<string, number>} */
const names = new Map([["", 0]]);

/** @type {(name: string) => number} */
const number = (name) => names.get(name) ?? names.set(name, names.size).size - 1;

/** @type {(cursor: any) => Uint32Array} */
function flatten(cursor) {
  const out = [];

  for (let depth = 0; ; ) {
    const field = cursor.currentFieldName ?? "";
    const wanted = (cursor.nodeIsNamed || field !== "") && cursor.nodeType !== "comment";

    if (wanted) out.push(number(cursor.nodeType), number(field), cursor.startIndex, cursor.endIndex, depth);

    if (wanted && cursor.gotoFirstChild()) {
      depth++;
      continue;
    }

    for (; !cursor.gotoNextSibling(); depth--) {
      if (!cursor.gotoParent()) return Uint32Array.from(out);
    }
  }
}

/** @type {() => Promise<void>} */
async function main() {
  await Parser.init();

  const parser = new Parser();
  const languages = new Map();

  for (const [i, grammar] of fs.readFileSync(process.argv[3], "utf8").split(" ").entries()) {
    if (!languages.has(grammar)) languages.set(grammar, await Language.load(path.join(dir, `tree-sitter-${grammar}.wasm`)));

    // With one character for each byte, positions are offsets in the file.
    const text = fs.readFileSync(String(i), "latin1").replace(/^\xef\xbb\xbf/, "   ").replace(/[\x80-\xff]/g, "x");
    const tree = parser.setLanguage(languages.get(grammar)).parse(text);

    fs.writeFileSync(`${i}.tree`, flatten(tree.walk()));
    tree.delete();
  }

  fs.writeFileSync("names.json", JSON.stringify([...names.keys()]));
}

main().catch((err) => {
  console.error(String(err).split("\n")[0]);
  process.exit(1);
});
