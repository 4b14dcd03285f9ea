package dev.skep.cli.command.image;

import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.text.ObjectTables;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep image} commands. */
@Command(name = "image", description = "Update the images of services, and manage pushed images")
public final class ImageCommands extends CommandGroup {
  /**
   * @param others adds the commands of the packages that depend on this one
   */
  public ImageCommands(Consumer<Map<String, Supplier<Subcommand>>> others) {
    commands.put("push", Push::new);
    commands.put("ls", Ls::new);
    commands.put("rm", Rm::new);
    others.accept(commands);
  }

  @Command(
      name = "push",
      description = "Send a local image to the cluster and print the reference to use in services")
  static final class Push extends ClientCommand {
    @Parameters(
        paramLabel = "IMAGE",
        description = "Name or ID of an image in the local Docker Engine")
    private String name = "";

    @Override
    public Integer call() {
      ImageUploader uploader = new ImageUploader(invocation(), daemon());
      ImageUploader.Image image = uploader.identify(new LocalDocker(invocation()).inspect(name));
      uploader.push(image);
      invocation().printNotice("In services, use the printed reference instead of " + name + ".");
      println(image.reference().toString());
      return ok();
    }
  }

  @Command(
      name = "ls",
      aliases = "list",
      description = "List pushed images with their sizes, nodes and users")
  static final class Ls extends ListCommand {
    @Option(names = "--no-trunc", description = "Do not truncate the digests")
    private boolean noTrunc;

    @Override
    public Integer call() {
      if (noTrunc) {
        disableTruncation();
      }
      return list(Listing.IMAGES, Listing.IMAGES.path(), _ -> true);
    }
  }

  @Command(
      name = "rm",
      aliases = "remove",
      description = "Remove one or more pushed images that no service or rollback needs")
  static final class Rm extends ClientCommand {
    @Parameters(
        paramLabel = "IMAGE",
        arity = "1..*",
        description = "Reference of a pushed image, in full or as 'skep image ls' shows it")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      return removeAll(
          names, name -> Listing.IMAGES.path() + "?name=" + DaemonClient.encode(resolve(name)));
    }

    private String resolve(String name) {
      if (PushedImage.matches(name)) {
        return name;
      }
      List<String> matches =
          daemon().list(Listing.IMAGES.path(), StoredImageView.class).stream()
              .map(StoredImageView::name)
              .filter(stored -> ObjectTables.abbreviateImage(stored).equals(name))
              .toList();
      if (matches.size() != 1) {
        throw CliException.failed(
            (matches.isEmpty()
                    ? "no such pushed image: " + name
                    : "image " + name + " is ambiguous")
                + "; use a reference from 'skep image ls --no-trunc'");
      }
      return matches.getFirst();
    }
  }
}
