#!/usr/bin/env bash
# Jackson 3 takes about 50% longer than Jackson 2 to deserialize a record.
#
# Compares jackson-databind 3.3.0 (3.1.4 is also affected) with 2.21.0 on JDK 25, using a record with eight components.
# Jackson 3 calls constructors through method handles, which should be faster than reflection. However, it passes the arguments
# as an array to a method that adapts the handle on every call. This accounts for a quarter to a third of the deserialization
# time. The share is larger without the optimizing compiler, where Jackson 3 takes 1.7 times as long as Jackson 2.
# Workaround: use an instantiator that creates an array-accepting handle (asSpreader) once per record type.
#
# Expected: Jackson 3 is at least as fast as Jackson 2.
# Observed:
#   3 is slower than 2: true
#   a handle that takes an array makes it faster: true
# Requires JDK 25 and Maven. Downloads Jackson from Maven Central to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>2.21.0</version></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-databind</artifactId><version>3.3.0</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.util.concurrent.Callable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.ValueInstantiators;
import tools.jackson.databind.deser.bean.PropertyValueBuffer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

class Finding {
  public record Trip(int from, long to, String by, boolean late, String of, int seats, long price, String note) {}

  /** An instantiator that passes the constructor arguments as a single array. */
  static class Spread extends ValueInstantiator.Delegating {
    final MethodHandle handle;

    Spread(ValueInstantiator jackson, Constructor<?> constructor) throws IllegalAccessException {
      super(jackson);
      handle =
          MethodHandles.lookup()
              .unreflectConstructor(constructor)
              .asSpreader(Object[].class, constructor.getParameterCount())
              .asType(MethodType.methodType(Object.class, Object[].class));
    }

    @Override
    public Object createFromObjectWith(
        DeserializationContext context, SettableBeanProperty[] properties, PropertyValueBuffer read) {
      try {
        return (Object) handle.invokeExact(read.getParameters(context, properties));
      } catch (Throwable e) {
        throw new IllegalStateException(e);
      }
    }
  }

  static class Module extends SimpleModule {
    @Override
    public void setupModule(SetupContext context) {
      context.addValueInstantiators(
          new ValueInstantiators.Base() {
            @Override
            public ValueInstantiator modifyValueInstantiator(
                DeserializationConfig config, BeanDescription.Supplier type, ValueInstantiator jackson) {
              try {
                return type.getBeanClass() == Trip.class
                    ? new Spread(jackson, Trip.class.getDeclaredConstructors()[0])
                    : jackson;
              } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
              }
            }
          });
    }
  }

  static long nanos(Callable<Object> read) throws Exception {
    long best = Long.MAX_VALUE;
    for (int round = 0; round < 100; round++) {
      long begin = System.nanoTime();
      for (int i = 0; i < 5000; i++) {
        read.call();
      }
      best = Math.min(best, (System.nanoTime() - begin) / 5000);
    }
    return best;
  }

  public static void main(String[] arguments) throws Exception {
    String json =
        "{\"from\":1,\"to\":2,\"by\":\"bus\",\"late\":true,\"of\":\"us\",\"seats\":3,\"price\":4,\"note\":\"-\"}";
    var two = new com.fasterxml.jackson.databind.ObjectMapper().readerFor(Trip.class);
    var three = new JsonMapper().readerFor(Trip.class);
    var spread = JsonMapper.builder().addModule(new Module()).build().readerFor(Trip.class);
    long ofTwo = nanos(() -> two.readValue(json));
    long ofThree = nanos(() -> three.readValue(json));
    long ofSpread = nanos(() -> spread.readValue(json));
    System.err.printf("Jackson 2: %d ns, Jackson 3: %d ns, Jackson 3 with asSpreader: %d ns%n", ofTwo, ofThree, ofSpread);
    System.out.println("3 is slower than 2: " + (ofThree > 1.25 * ofTwo));
    System.out.println("a handle that takes an array makes it faster: " + (ofSpread < 0.9 * ofThree));
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java)
echo "$seen"
[ "$seen" = "3 is slower than 2: true
a handle that takes an array makes it faster: true" ]
