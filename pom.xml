<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.skep</groupId>
  <artifactId>skep</artifactId>
  <version>0.1.0</version>
  <packaging>pom</packaging>
  <name>skep</name>
  <description>A container orchestrator for Compose files, compatible with Docker Swarm.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>api</module>
    <module>schemas</module>
    <module>manifests</module>
    <module>controllers</module>
    <module>admission</module>
    <module>store-atomix</module>
    <module>net-overlay</module>
    <module>agent</module>
    <module>server</module>
    <module>cli</module>
    <module>testing/simulation</module>
    <module>testing/testbed</module>
    <module>testing/e2e</module>
    <module>testing/bench</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- A fixed timestamp for all JAR entries makes the build reproducible. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <acme4j.version>4.0.0</acme4j.version>
    <archunit.version>1.5.0</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <atomix.version>3.1.12</atomix.version>
    <awaitility.version>4.3.0</awaitility.version>
    <bouncycastle.version>1.86</bouncycastle.version>
    <docker-java.version>3.7.1</docker-java.version>
    <errorprone.version>2.50.0</errorprone.version>
    <htm.version>3.1.1</htm.version>
    <immutables.version>2.10.1</immutables.version>
    <jackson2.version>2.21.0</jackson2.version>
    <jackson3.version>3.1.4</jackson3.version>
    <jacoco.version>0.8.16</jacoco.version>
    <jagged.version>1.0.0</jagged.version>
    <jazzer.version>0.30.0</jazzer.version>
    <jgit.version>7.8.1.202611041320-r</jgit.version>
    <jline.version>4.6.0</jline.version>
    <jmh.version>1.37</jmh.version>
    <jna.version>5.18.1</jna.version>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>6.1.3</junit.version>
    <prometheus.version>1.10.0</prometheus.version>
    <record-builder.version>52</record-builder.version>
    <networknt.version>3.0.9</networknt.version>
    <logback.version>1.6.6</logback.version>
    <netty.version>4.2.20.Final</netty.version>
    <cron-utils.version>9.2.1</cron-utils.version>
    <nullaway.version>0.14.3</nullaway.version>
    <picocli.version>4.7.7</picocli.version>
    <re2j.version>1.8</re2j.version>
    <slf4j.version>2.0.20</slf4j.version>
    <snakeyaml.version>2.5</snakeyaml.version>
    <snakeyaml-engine.version>3.0.1</snakeyaml-engine.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <vavr.version>0.10.6</vavr.version>
    <vertx.version>5.1.6</vertx.version>

    <skipTests>false</skipTests>
    <skep.test.proc>none</skep.test.proc>
    <skep.unit.skip>${skipTests}</skep.unit.skip>
    <!-- JUnit tags of the tests that run only on request. The Makefile has a target for each. -->
    <skep.test.excluded>soak,corpus</skep.test.excluded>
    <!-- Seconds after which a module's tests are killed, so that a hang fails the build. 0 means no limit. -->
    <skep.test.timeout>0</skep.test.timeout>
    <!-- The coverage profile sets this to the JVM option that loads JaCoCo. -->
    <skep.test.agent/>
    <!-- Tests are short-lived, so using only the C1 compiler and the serial collector halves their CPU time. -->
    <skep.test.effort>-XX:TieredStopAtLevel=1</skep.test.effort>
    <!-- Huge pages, which only Linux has, avoid most page faults. A large code cache avoids full collections. -->
    <skep.test.memory>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -XX:ReservedCodeCacheSize=256m</skep.test.memory>
    <skep.test.jvm>${skep.test.effort} ${skep.test.memory} -XX:+UseSerialGC -XX:MetaspaceSize=256m -Xmx1g --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow --add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED</skep.test.jvm>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- The Netty BOM must come first to override the older version that Vert.x imports. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>tools.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson3.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson2.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-dependencies</artifactId>
        <version>${vertx.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.testcontainers</groupId>
        <artifactId>testcontainers-bom</artifactId>
        <version>${testcontainers.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <dependency><groupId>net.java.dev.jna</groupId><artifactId>jna</artifactId><version>${jna.version}</version></dependency>

      <dependency><groupId>dev.skep</groupId><artifactId>skep-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-api</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-schemas</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-manifests</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-controllers</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-admission</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-store-atomix</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-net-overlay</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-agent</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-server</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-testbed</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>dev.skep</groupId><artifactId>skep-testbed</artifactId><version>${project.version}</version><type>test-jar</type></dependency>

      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId><version>${cron-utils.version}</version></dependency>
      <dependency><groupId>com.google.re2j</groupId><artifactId>re2j</artifactId><version>${re2j.version}</version></dependency>
      <dependency><groupId>io.vavr</groupId><artifactId>vavr</artifactId><version>${vavr.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><version>${snakeyaml-engine.version}</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>org.mvnpm</groupId><artifactId>htm</artifactId><version>${htm.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline-terminal-ffm</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>com.exceptionfactory.jagged</groupId><artifactId>jagged-api</artifactId><version>${jagged.version}</version></dependency>
      <dependency><groupId>com.exceptionfactory.jagged</groupId><artifactId>jagged-framework</artifactId><version>${jagged.version}</version></dependency>
      <dependency><groupId>com.exceptionfactory.jagged</groupId><artifactId>jagged-x25519</artifactId><version>${jagged.version}</version></dependency>
      <dependency><groupId>org.shredzone.acme4j</groupId><artifactId>acme4j-client</artifactId><version>${acme4j.version}</version></dependency>
      <dependency><groupId>org.eclipse.jgit</groupId><artifactId>org.eclipse.jgit</artifactId><version>${jgit.version}</version></dependency>
      <dependency><groupId>org.eclipse.jgit</groupId><artifactId>org.eclipse.jgit.ssh.apache</artifactId><version>${jgit.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>com.github.docker-java</groupId><artifactId>docker-java-core</artifactId><version>${docker-java.version}</version></dependency>
      <dependency><groupId>com.github.docker-java</groupId><artifactId>docker-java-transport-zerodep</artifactId><version>${docker-java.version}</version></dependency>
      <dependency><groupId>org.immutables</groupId><artifactId>value-annotations</artifactId><version>${immutables.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcutil-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>io.atomix</groupId><artifactId>atomix-raft</artifactId><version>${atomix.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></dependency>

      <!-- These versions are pinned to satisfy the dependency convergence rule. -->
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.8.0-jre</version></dependency>
      <dependency><groupId>commons-codec</groupId><artifactId>commons-codec</artifactId><version>1.22.1</version></dependency>
      <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.21.0</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId><version>1.28.0</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>3.20.0</version></dependency>
      <dependency><groupId>com.esotericsoftware</groupId><artifactId>kryo</artifactId><version>4.0.3</version></dependency>

      <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><version>1.3.1</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency>
        <groupId>io.soabase.record-builder</groupId>
        <artifactId>record-builder-core</artifactId>
        <version>${record-builder.version}</version>
      </dependency>
      <dependency>
        <groupId>com.networknt</groupId>
        <artifactId>json-schema-validator</artifactId>
        <version>${networknt.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-core</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-exposition-textformats</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <!-- These annotations are needed only at compile time. -->
    <dependency>
      <groupId>io.soabase.record-builder</groupId>
      <artifactId>record-builder-core</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.4.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.1.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.3.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId><version>3.6.0</version></plugin>
        <plugin>
          <!-- Only `make packages` runs this plugin. -->
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>2.9.3</version>
          <configuration>
            <projectType>application</projectType>
            <outputFormat>json</outputFormat>
            <outputReactorProjects>false</outputReactorProjects>
            <includeProvidedScope>false</includeProvidedScope>
            <includeBomSerialNumber>false</includeBomSerialNumber>
            <excludeArtifactId>skep-bench,skep-e2e,skep-runner,skep-simulation,skep-testbed</excludeArtifactId>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.4.2</version>
          <configuration>
            <archive><addMavenDescriptor>false</addMavenDescriptor></archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.14.1</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!-- Without this option, the JVM generates classes the first time each string concatenation runs. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
            <annotationProcessorPaths>
              <path><groupId>io.soabase.record-builder</groupId><artifactId>record-builder-processor</artifactId><version>${record-builder.version}</version></path>
            </annotationProcessorPaths>
          </configuration>
          <executions>
            <execution>
              <id>default-testCompile</id>
              <configuration>
                <!-- Tests need no generated code, and annotation processing enters each class twice. -->
                <proc>${skep.test.proc}</proc>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.5.4</version>
          <configuration>
            <argLine>@{skep.test.agent} ${skep.test.jvm}</argLine>
            <skipTests>${skep.unit.skip}</skipTests>
            <includes><include>**/*Test.java</include></includes>
            <excludedGroups>${skep.test.excluded}</excludedGroups>
            <forkedProcessTimeoutInSeconds>${skep.test.timeout}</forkedProcessTimeoutInSeconds>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.5.4</version>
          <configuration>
            <environmentVariables>
              <!-- Ryuk's image would need a registry. Testcontainers cleans up in a shutdown hook instead. -->
              <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            </environmentVariables>
            <argLine>${skep.test.jvm}</argLine>
            <!-- Integration tests can run in parallel: they mostly wait, and each class has its own
                 hosts, ports, and directories. Alphabetical order happens to start the slowest first. -->
            <forkCount>2</forkCount>
            <excludedGroups>${skep.test.excluded}</excludedGroups>
            <runOrder>alphabetical</runOrder>
            <forkedProcessTimeoutInSeconds>${skep.test.timeout}</forkedProcessTimeoutInSeconds>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>3.6.2</version>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- Writes the test classpath for the test runner and the benchmarks. -->
            <id>test-classpath</id>
            <phase>package</phase>
            <goals><goal>build-classpath</goal></goals>
            <configuration>
              <includeScope>test</includeScope>
              <outputFile>${project.build.directory}/test.classpath</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>house-rules</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[25,)</version>
                  <message>Building skep requires JDK 25 or later. Run `make`, which locates a suitable JDK or prints installation instructions.</message>
                </requireJavaVersion>
                <requireMavenVersion><version>[3.8.0,)</version></requireMavenVersion>
                <dependencyConvergence/>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <configuration>
          <java>
            <includes>
              <include>src/main/java/**/*.java</include>
              <include>src/test/java/**/*.java</include>
            </includes>
            <googleJavaFormat>
              <version>2.0.0</version>
              <style>GOOGLE</style>
            </googleJavaFormat>
            <removeUnusedImports/>
          </java>
          <upToDateChecking><enabled>true</enabled></upToDateChecking>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Checks the formatting and the compiler's warnings, and runs Error Prone. This takes four times as long as compiling. -->
      <id>lint</id>
      <properties><skep.test.proc>full</skep.test.proc></properties>
      <build>
        <!-- In the usual directory, classes that an ordinary build has compiled would not be checked. -->
        <directory>${project.basedir}/target/lint</directory>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>format</id>
                <phase>validate</phase>
                <goals><goal>check</goal></goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-Werror</arg>
                <arg>-Xlint:all,-processing,-serial,-requires-automatic,-exports,-classfile,-this-escape</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                <!--
                  Error Prone runs its default checks, except for these:
                  ArrayRecordComponent: records carry message bytes without copying them.
                  BadImport: nested types such as Mapping.Entry are imported by design.
                  FutureReturnValueIgnored: Netty writes and closes, and scheduled tasks, are not awaited.
                  InlineFormatString: long templates are easier to read as constants.
                  OperatorPrecedence: style only; it requires parentheses around && within ||.
                  StringConcatToTextBlock: style only; short YAML and HTTP fragments stay inline.
                  StringSplitter: it recommends Guava instead of String.split.
                  UnnecessaryLambda: style only; named function constants are used as values.
                -->
                <arg>-Xplugin:ErrorProne
                  -XepExcludedPaths:.*/generated-(test-)?sources/.*
                  -Xep:ArrayRecordComponent:OFF
                  -Xep:BadImport:OFF
                  -Xep:FutureReturnValueIgnored:OFF
                  -Xep:InlineFormatString:OFF
                  -Xep:OperatorPrecedence:OFF
                  -Xep:StringConcatToTextBlock:OFF
                  -Xep:StringSplitter:OFF
                  -Xep:UnnecessaryLambda:OFF
                  -Xep:NullAway:ERROR
                  -XepOpt:NullAway:AnnotatedPackages=dev.skep
                  -XepOpt:NullAway:JSpecifyMode=false
                  -XepOpt:NullAway:TreatGeneratedAsUnannotated=true
                  -XepOpt:NullAway:CustomGeneratedCodeAnnotations=io.soabase.recordbuilder.core.RecordBuilderGenerated
                  -XepOpt:NullAway:HandleTestAssertionLibraries=true
                  -XepOpt:NullAway:ExcludedFieldAnnotations=org.junit.jupiter.api.io.TempDir,picocli.CommandLine.ParentCommand</arg>
              </compilerArgs>
              <annotationProcessorPaths combine.children="append">
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Runs the integration tests (*IT), which start real processes and Docker Engines. -->
      <id>it</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>integration-test</goal>
                  <goal>verify</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The fuzz tests start Jazzer in a child process, and only if this property is set. -->
      <id>fuzz</id>
      <activation><property><name>skep.fuzz.seconds</name></property></activation>
      <dependencies>
        <dependency>
          <groupId>com.code-intelligence</groupId>
          <artifactId>jazzer</artifactId>
          <version>${jazzer.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- All modules append to one file, so a module's report includes the tests of the modules that use it. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>${jacoco.version}</version>
            <configuration>
              <propertyName>skep.test.agent</propertyName>
              <destFile>${maven.multiModuleProjectDirectory}/target/jacoco.exec</destFile>
              <dataFile>${maven.multiModuleProjectDirectory}/target/jacoco.exec</dataFile>
              <includes><include>dev/skep/**</include></includes>
            </configuration>
            <executions>
              <execution><goals><goal>prepare-agent</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
