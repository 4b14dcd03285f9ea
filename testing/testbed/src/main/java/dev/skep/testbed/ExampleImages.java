package dev.skep.testbed;

import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.Layer;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Substitute images for running the stacks in {@code examples/} without access to public
 * registries. They contain real servers from Debian packages, with the same names, ports and
 * environment variables, plus small custom web pages.
 *
 * @param name the name of the example's directory, which is also the name of its resource directory
 *     next to the {@link Layer} class
 * @param packages the Debian packages to include in the images
 * @param files the paths of the custom files, both in the resource directory and in the images
 * @param images the images, keyed by the stack file variable that refers to them
 */
public record ExampleImages(
    String name, List<String> packages, List<String> files, Map<String, Image> images) {

  /** The images for {@code examples/voting}: Redis, PostgreSQL, two web pages and a worker. */
  public static final ExampleImages VOTING =
      new ExampleImages(
          "voting",
          List.of("redis-server", "postgresql"),
          List.of(
              "bin/skep-postgres",
              "bin/skep-sql",
              "bin/skep-worker",
              "srv/style.css",
              "srv/vote/cgi-bin/index.cgi",
              "srv/result/cgi-bin/index.cgi"),
          Map.of(
              "VOTE_IMAGE",
              Image.of("skep/voting:vote", "skep-serve", "/srv/vote").port(80),
              "RESULT_IMAGE",
              Image.of("skep/voting:result", "skep-serve", "/srv/result").port(80),
              "WORKER_IMAGE",
              Image.of("skep/voting:worker", "skep-worker"),
              "REDIS_IMAGE",
              Image.of("skep/voting:redis", "redis-server", "--protected-mode", "no", "--save", ""),
              "POSTGRES_IMAGE",
              Image.of("skep/voting:postgres", "skep-postgres")));

  /** The images for {@code examples/wordpress}: WordPress on Apache, and MariaDB. */
  public static final ExampleImages WORDPRESS =
      new ExampleImages(
          "wordpress",
          List.of(
              "wordpress",
              "wordpress-theme-*",
              "php-mysql",
              "php-xml",
              "libapache2-mod-php",
              "mariadb-server-core",
              "mariadb-client-core"),
          List.of(
              "bin/healthcheck.sh",
              "bin/skep-mariadb",
              "bin/skep-wordpress",
              "etc/wordpress/apache.conf",
              "etc/wordpress/config-default.php",
              "etc/wordpress/php.ini"),
          Map.of(
              "WORDPRESS_IMAGE",
              Image.of("skep/wordpress:blog", "skep-wordpress").port(80),
              "MARIADB_IMAGE",
              Image.of("skep/wordpress:mariadb", "skep-mariadb")));

  /** The MariaDB image of {@link #WORDPRESS} without the packages of the blog. */
  public static final ExampleImages MARIADB =
      new ExampleImages(
          WORDPRESS.name(),
          List.of("mariadb-server-core", "mariadb-client-core"),
          List.of("bin/skep-mariadb"),
          Map.of("MARIADB_IMAGE", Image.of("skep/mariadb:10", "skep-mariadb")));

  /** The images for {@code examples/monitoring}: Prometheus and a placeholder for Grafana. */
  public static final ExampleImages MONITORING =
      new ExampleImages(
          "monitoring",
          List.of("prometheus"),
          List.of(),
          Map.of(
              "PROMETHEUS_IMAGE",
              Image.of("skep/monitoring:prometheus", "prometheus").port(9090),
              "GRAFANA_IMAGE",
              Image.of("skep/monitoring:grafana", "skep-pause").port(3000)));

  /**
   * The images for routes: HAProxy in two tags, and the backend that the {@code skep-echo} script
   * describes.
   */
  public static final ExampleImages ROUTES =
      new ExampleImages(
          "routes",
          List.of("haproxy", "python3-minimal"),
          List.of("bin/skep-echo"),
          Map.of(
              "PROXY_IMAGE",
              Image.of("skep/routes:haproxy", "haproxy"),
              "NEXT_PROXY_IMAGE",
              Image.of("skep/routes:haproxy-next", "haproxy").label("release", "next"),
              "ECHO_IMAGE",
              Image.of("skep/routes:echo", "skep-echo")));

  /**
   * The images for a {@link GuestHost}: HAProxy, and the server and client that the {@code
   * skep-probe} script describes. They share their layers, because each pull is slow in an
   * emulator.
   */
  public static final ExampleImages PROBE =
      new ExampleImages(
          "probe",
          ROUTES.packages(),
          List.of("bin/skep-probe"),
          Map.of(
              "PROXY_IMAGE",
              Image.of("skep/probe:haproxy", "haproxy"),
              "PROBE_IMAGE",
              Image.of("skep/probe:probe", "skep-probe")));

  /** The image for backups: restic and the SSH client that it needs for SFTP. */
  public static final ExampleImages BACKUP =
      new ExampleImages(
          "backup",
          List.of("restic", "openssh-client"),
          List.of(),
          Map.of("RESTIC_IMAGE", Image.of("skep/backup:restic", "restic")));

  /** The images for DNS updates: lego, and the name server Knot with its clients. */
  public static final ExampleImages DNS =
      new ExampleImages(
          "dns",
          List.of("lego", "knot", "knot-dnsutils"),
          List.of(),
          Map.of(
              "LEGO_IMAGE",
              Image.of("skep/dns:lego", "lego"),
              "KNOT_IMAGE",
              Image.of("skep/dns:knot", "/usr/sbin/knotd")));

  /** The image for {@code examples/patroni}, with the packages that its Dockerfile installs. */
  public static final ExampleImages PATRONI =
      new ExampleImages(
          "patroni",
          List.of("postgresql", "patroni", "python3-etcd", "etcd-server", "etcd-client"),
          List.of("bin/patroni"),
          Map.of("PATRONI_IMAGE", Image.of("skep/patroni:1", "patroni")));

  /** The image for {@code examples/etcd}. */
  public static final ExampleImages ETCD =
      clustered("etcd", "etcd-server", "etcd-client", "python3");

  /** The image for {@code examples/rabbitmq}. */
  public static final ExampleImages RABBITMQ =
      clustered("rabbitmq", "rabbitmq-server", "bash", "python3-pika");

  /** The image for {@code examples/redis-sentinel}. */
  public static final ExampleImages REDIS =
      clustered("redis", "redis-server", "bash", "python3-redis");

  /** An image with the SQLite shell. */
  public static final ExampleImages SQLITE =
      new ExampleImages(
          "sqlite",
          List.of("sqlite3"),
          List.of(),
          Map.of("SQLITE_IMAGE", Image.of("skep/sqlite:3", "sqlite3")));

  public ExampleImages {
    packages = List.copyOf(packages);
    files = List.copyOf(files);
    images = Map.copyOf(images);
  }

  /** Returns an image with a clustered application and the {@code skep-client} script. */
  private static ExampleImages clustered(String application, String... packages) {
    return new ExampleImages(
        "clustered",
        List.of(packages),
        List.of("bin/skep-client"),
        Map.of(
            application.toUpperCase(Locale.ROOT) + "_IMAGE",
            Image.of("skep/" + application + ":1", "skep-pause")));
  }

  /**
   * Makes the images available to all hosts of a test bed.
   *
   * @param cacheDirectory the directory in which the packages are cached between runs
   * @return the image references for the stack file, keyed by variable name
   */
  public Map<String, String> publish(TestBed bed, Path cacheDirectory) {
    Images debian =
        bed.images()
            .with(new PackageLayer(cacheDirectory, name, packages).get())
            .with(Layer.ofFiles(name, files));
    Images target =
        packages.contains("haproxy") ? debian.with(HaproxyBuild.layer(cacheDirectory)) : debian;
    target.publish(List.copyOf(images.values()));
    Map<String, String> variables = new TreeMap<>();
    images.forEach((variable, image) -> variables.put(variable, target.reference(image.name())));
    return variables;
  }

  /** Publishes the proxy image of {@link #ROUTES}, and returns a manifest that selects it. */
  public static String publishProxy(TestBed bed, Path cacheDirectory) {
    return """
    apiVersion: skep.dev/v1
    kind: Ingress
    metadata: {name: default}
    spec: {image: "%s"}
    """
        .formatted(ROUTES.publish(bed, cacheDirectory).get("PROXY_IMAGE"));
  }
}
