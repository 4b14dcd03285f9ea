package dev.skep.cli.command.image;

import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep image} commands. */
@Command(name = "image", description = "Send images to the cluster without a registry")
public final class ImageCommands extends CommandGroup {
  public ImageCommands() {
    commands.put("push", Push::new);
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
      LocalDocker.Export image = new LocalDocker(invocation()).inspect(name);
      new ImageUploader(invocation(), daemon()).push(image);
      invocation().printNotice("In services, use the printed reference instead of " + name + ".");
      println(image.reference().toString());
      return ok();
    }
  }
}
