// Print the facts about a module's exports as JSON: `node typescript.cjs NODE_MODULES MODULE`.
// Types are described by their structure, so renaming a private type or an argument changes nothing.

const [modules, entry] = process.argv.slice(2);
const ts = require(`${modules}/typescript`);

const program = ts.createProgram([entry], {
  strict: true,
  target: ts.ScriptTarget.ES2022,
  module: ts.ModuleKind.NodeNext,
  lib: ["lib.es2022.d.ts"],
  types: ["node"],
  typeRoots: [`${modules}/@types`],
});
const checker = program.getTypeChecker();
const facts = [];

const add = (key, value = true) => facts.push([key, value]);
const fileOf = (symbol) => symbol?.declarations?.[0]?.getSourceFile();
const isBuiltIn = (symbol) => fileOf(symbol)?.isDeclarationFile;
const isGenerated = (symbol) => fileOf(symbol)?.fileName.endsWith("/schema.ts");
const isOptional = (symbol) => symbol.flags & ts.SymbolFlags.Optional;
const isPrivate = (symbol) =>
  symbol.name.startsWith("#") ||
  symbol.declarations?.some((each) => ts.getCombinedModifierFlags(each) & ts.ModifierFlags.NonPublicAccessibilityModifier);

// An input may accept more types but not require more fields. An output may gain fields but not become optional.
function describe(path, type, isInput) {
  if (type.isUnion()) {
    for (const member of type.types) describe(path, member, isInput);
  } else if (type.flags & ts.TypeFlags.Instantiable) {
    add(path); // It depends on the route, whose types the OpenAPI snapshot covers.
    const constraint = type.isTypeParameter() && type.getConstraint();
    if (isInput && constraint?.flags & ts.TypeFlags.String) describe(path, constraint, isInput);
  } else if (!(type.flags & ts.TypeFlags.StructuredType) || checker.isTupleType(type)) {
    add(`${path} can be ${checker.typeToString(type)}`);
  } else if (type.symbol?.flags & ts.SymbolFlags.Class || (isBuiltIn(type.symbol) && type.symbol.name !== "__type")) {
    add(`${path} can be ${type.symbol.name}`);
    if (type.typeArguments?.length && type.target.typeParameters) {
      describe(`${path}<${type.symbol.name}>`, type.typeArguments[0], isInput);
    }
  } else {
    describeMembers(path, type, isInput);
  }
}

function describeMembers(path, type, isInput) {
  const fields = type.getProperties().filter((each) => !isPrivate(each) && !isBuiltIn(each) && each.name !== "prototype");
  if (isInput) add(`${path} requires [${fields.filter((each) => !isOptional(each)).map((each) => each.name).sort()}]`);
  for (const field of fields) {
    const label = `${path}.${field.name}`;
    add(label);
    if (!isInput && !isOptional(field)) add(`${label} is always set`);
    if (!isGenerated(field)) describe(label, checker.getTypeOfSymbol(field), isInput);
  }
  if (type.getStringIndexType()) describe(`${path}[string]`, type.getStringIndexType(), isInput);
  for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
    const required = signature.parameters.filter((each) => !checker.isOptionalParameter(each.valueDeclaration)).length;
    for (let count = required; count <= signature.parameters.length; count++) add(`${path} takes ${count} arguments`);
    signature.parameters.forEach((each, index) => describe(`${path}(${index + 1})`, checker.getTypeOfSymbol(each), true));
    describe(`${path}()`, signature.getReturnType(), false);
  }
}

function describeBases(name, type) {
  for (const base of type.getBaseTypes() ?? []) {
    add(`${name} extends ${base.symbol.name}`);
    describeBases(name, base);
  }
}

for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)))) {
  const { name } = exported;
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const isValue = symbol.flags & ts.SymbolFlags.Value && !exported.declarations.some(ts.isTypeOnlyExportDeclaration);
  add(name, isValue ? "value" : "type");
  if (symbol.flags & ts.SymbolFlags.Class) {
    describeMembers(`class ${name}`, checker.getTypeOfSymbol(symbol), false);
    // A prototype's type arguments are `any`, as in a program that gives none.
    describeMembers(name, checker.getTypeOfSymbol(checker.getTypeOfSymbol(symbol).getProperty("prototype")), false);
    describeBases(name, checker.getDeclaredTypeOfSymbol(symbol));
  } else if (!isGenerated(symbol)) {
    const type = isValue ? checker.getTypeOfSymbol(symbol) : checker.getDeclaredTypeOfSymbol(symbol);
    if (!(type.flags & ts.TypeFlags.Instantiable)) describe(name, type, false);
  }
}
console.log(JSON.stringify(facts));
