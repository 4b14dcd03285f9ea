// Prints the CycloneDX SBOM of a distribution. It corrects Maven's SBOM to match the shipped JARs, some of
// which are patched, and adds the Java runtime and the dashboard's npm packages.
//
// Usage: node sbom.mjs MAVEN_SBOM DISTRIBUTION
import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";

const [input, dist] = process.argv.slice(2);
const bom = JSON.parse(readFileSync(input));

// The launcher JARs have no version and contain only a manifest.
const jars = readdirSync(`${dist}/lib`).filter((file) => /-\d.*\.jar$/.test(file)).sort();
const libraries = jars.map((jar) => {
  const component = bom.components.find(({ name, version }) => jar === `${name}-${version}.jar`);
  if (!component) throw new Error(`${jar} is not listed in ${input}`);
  const content = createHash("sha256").update(readFileSync(`${dist}/lib/${jar}`)).digest("hex");
  return { ...component, hashes: [{ alg: "SHA-256", content }] };
});

function component(type, ecosystem, name, version, expression) {
  const purl = `pkg:${ecosystem}/${name.replace("@", "%40")}@${version}`;
  return { type, "bom-ref": purl, name, version, purl, licenses: [{ expression }] };
}

const java = readFileSync(`${dist}/runtime/release`, "utf8").match(/JAVA_VERSION="(.*)"/)[1];
const lock = JSON.parse(readFileSync(new URL("../server/src/main/npm/package-lock.json", import.meta.url)));
const bundled = [
  component("platform", "generic", "openjdk", java, "GPL-2.0-only WITH Classpath-exception-2.0"),
  ...Object.entries(lock.packages)
    .filter(([path]) => path)
    .map(([path, { version, license }]) =>
      component("library", "npm", path.split("node_modules/").at(-1), version, license)),
];
bom.components = [...libraries, ...bundled];

const refOf = (entry) => entry["bom-ref"];
const root = refOf(bom.metadata.component);
const shipped = new Set([root, ...bom.components.map(refOf)]);
bom.dependencies = bom.dependencies
  .filter(({ ref }) => shipped.has(ref))
  .map(({ ref, dependsOn = [] }) => ({
    ref,
    dependsOn: [...dependsOn.filter((other) => shipped.has(other)), ...(ref === root ? bundled.map(refOf) : [])],
  }));
console.log(JSON.stringify(bom, null, 2));
