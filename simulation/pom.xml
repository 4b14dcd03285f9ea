<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.skep</groupId>
    <artifactId>skep</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>skep-simulation</artifactId>
  <description>Deterministic simulation of admission and the controllers. Contains only tests.</description>

  <dependencies>
    <dependency>
      <groupId>dev.skep</groupId>
      <artifactId>skep-admission</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.skep</groupId>
      <artifactId>skep-controllers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.skep</groupId>
      <artifactId>skep-api</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.skep</groupId>
      <artifactId>skep-api</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <properties>
    <!-- This module has no main sources, so it produces no JAR. -->
    <jar.skipIfEmpty>true</jar.skipIfEmpty>
    <maven.install.skip>true</maven.install.skip>
  </properties>

  <profiles>
    <profile>
      <!-- The full test run simulates enough seeds to benefit from the C2 compiler and a large young generation. -->
      <id>it</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>default-test</id>
                <configuration>
                  <excludes>
                    <exclude>**/SimulationTest.java</exclude>
                  </excludes>
                </configuration>
              </execution>
              <execution>
                <id>simulation</id>
                <phase>test</phase>
                <goals><goal>test</goal></goals>
                <configuration>
                  <includes>
                    <include>**/SimulationTest.java</include>
                  </includes>
                  <!-- On two CPUs, JIT compilation takes as long as running half of the seeds. Deep
                       inlining has no benefit here, so these options limit it. -->
                  <argLine>-Xmn200m -XX:+UseSerialGC -Xmx1g -XX:+UseTransparentHugePages
                    --sun-misc-unsafe-memory-access=allow
                    -XX:MaxInlineLevel=7 -XX:FreqInlineSize=120 -XX:InlineSmallCode=700
                    -XX:LoopUnrollLimit=0 -XX:-PartialPeelLoop</argLine>
                  <systemPropertyVariables>
                    <skep.sim.seeds>2000</skep.sim.seeds>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
