#!/usr/bin/env bash
# Spaces next to a Unicode line separator (U+2028, common in text copied from word processors and web
# pages) are lost when Jackson writes YAML and a YAML 1.1 parser reads it.
#
# Affects jackson-dataformat-yaml 3.1.4 with default settings, read by PyYAML 6.0. Jackson quotes every string
# but does not escape U+2028 and U+2029. YAML 1.2 treats them as ordinary characters. YAML 1.1 treats them as
# line breaks and folds the surrounding spaces. Docker 28.2.2 behaves like PyYAML. If such a string is a key,
# parsing fails.
# Workaround: setUseUnicodeEncoding(false), which escapes both characters.
#
# Expected: the string survives the round trip, because it is quoted.
# Observed: 'one \u2028 two' is read back as 'one\u2028two'. With the workaround, it is unchanged.
# Requires JDK 25, Maven, and Python with PyYAML (python3-yaml). Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><version>3.1.4</version>
    </dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Write.java <<'JAVA'
import java.util.Map;
import org.snakeyaml.engine.v2.api.DumpSettings;
import tools.jackson.dataformat.yaml.*;

class Write {
  public static void main(String[] arguments) {
    var factory = YAMLFactory.builder();
    if (arguments.length > 0) {
      factory.dumperOptions(DumpSettings.builder().setUseUnicodeEncoding(false).build());
    }
    byte[] yaml = new YAMLMapper(factory.build()).writeValueAsBytes(Map.of("text", "one \u2028 two"));
    System.out.writeBytes(yaml);
  }
}
JAVA

back() { # Writes the string with Jackson and prints the value that PyYAML reads back.
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Write.java "$@" |
    /usr/bin/python3 -c 'import sys, yaml; print(ascii(yaml.safe_load(sys.stdin.buffer)["text"]))'
}

seen="default: $(back)
escaped: $(back escaped)"
echo "$seen"
[ "$seen" = "default: 'one\\u2028two'
escaped: 'one \\u2028 two'" ]
