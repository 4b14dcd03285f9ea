package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.codec.ApiCodec;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A blocking connection between a manager and a node's {@link TransferServer}, or between the two
 * nodes of a pass. One thread may read, one may send a stream, and any number may send messages.
 *
 * <p>A frame consists of a type byte, a length of four bytes, and the payload. It contains a {@link
 * TransferMessage} or a part of a stream. An empty part ends the stream.
 */
public final class TransferLink implements AutoCloseable {
  /** Limits the memory that a peer can make this process allocate. */
  private static final int MAX_PAYLOAD_BYTES = 64 * 1024;

  private static final int HEADER_BYTES = 5;

  /** With all headers, a part of this size fits into four TLS records. */
  private static final int PART_BYTES = 65_000;

  /** The type of a part of a stream. The type of a message is its index plus one. */
  private static final int STREAM = 0;

  /** New messages must be appended, because nodes can run different versions. */
  private static final List<Class<? extends Record>> MESSAGES =
      List.of(
          TransferMessage.Heartbeat.class,
          TransferMessage.Failure.class,
          TransferMessage.Measure.class,
          TransferMessage.Usage.class,
          TransferMessage.Send.class,
          TransferMessage.Receive.class,
          TransferMessage.Listing.class,
          TransferMessage.Batch.class,
          TransferMessage.BatchDone.class,
          TransferMessage.Copied.class,
          TransferMessage.PassDone.class,
          TransferMessage.Accepted.class,
          TransferMessage.RoundTooLarge.class,
          TransferMessage.ListRounds.class,
          TransferMessage.Rounds.class,
          TransferMessage.Promote.class,
          TransferMessage.CreateFromPrevious.class,
          TransferMessage.Rename.class,
          TransferMessage.Succeeded.class,
          TransferMessage.Capture.class,
          TransferMessage.CaptureDone.class,
          TransferMessage.CaptureSkipped.class,
          TransferMessage.CheckCapture.class,
          TransferMessage.CaptureValidity.class,
          TransferMessage.SetAside.class,
          TransferMessage.ComparePages.class,
          TransferMessage.Mark.class,
          TransferMessage.Marked.class,
          TransferMessage.RoundCommitted.class,
          TransferMessage.CheckUnchanged.class,
          TransferMessage.PeerLost.class,
          TransferMessage.RequestChanges.class);

  private final DataInputStream input;
  private final OutputStream output;
  private final Closeable connection;
  private final ReentrantLock writing = new ReentrantLock();
  private final AtomicLong receivedBytes = new AtomicLong();

  // Only links that carry streams need these buffers.
  private byte @Nullable [] sendBuffer;
  private byte @Nullable [] receiveBuffer;

  /** A frame as it is transmitted. */
  public static final class Frame {
    private final int type;
    private final byte[] payload;

    Frame(int type, byte[] payload) {
      this.type = type;
      this.payload = payload;
    }

    /** Returns whether the frame is a part of a stream, as opposed to a message. */
    public boolean isStream() {
      return type == STREAM;
    }

    /** Returns the size of the payload in bytes. */
    public int size() {
      return payload.length;
    }

    /**
     * Returns the frame's message.
     *
     * @throws ProtocolException if it has no valid message
     */
    public TransferMessage message() throws ProtocolException {
      if (type < 1 || type > MESSAGES.size()) {
        throw new ProtocolException("received an unexpected frame of type " + type);
      }
      try {
        return (TransferMessage)
            ApiCodec.decodeUntrusted(new String(payload, UTF_8), MESSAGES.get(type - 1));
      } catch (IllegalArgumentException e) {
        throw new ProtocolException("received a malformed message of type " + type);
      }
    }
  }

  private record HttpError(String message) {}

  /** Creates a link for a connected, blocking socket. */
  public TransferLink(SocketChannel channel) {
    this(
        new BufferedInputStream(Channels.newInputStream(channel)),
        Channels.newOutputStream(channel),
        channel);
  }

  /** Creates a link for a buffered input and an unbuffered output. */
  TransferLink(InputStream input, OutputStream output, Closeable connection) {
    this.input = new DataInputStream(input);
    this.output = output;
    this.connection = connection;
  }

  /** Connects to a server, or to the local end of a tunnel to one. */
  public static TransferLink connect(SocketAddress address) throws IOException {
    return new TransferLink(SocketChannel.open(address));
  }

  /**
   * Returns the next frame.
   *
   * @throws ProtocolException if it is malformed
   * @throws ConnectException if the tunnel could not be opened; the message names the node
   */
  public Frame read() throws IOException {
    Frame frame = read(input);
    receivedBytes.addAndGet(frame.size());
    return frame;
  }

  static Frame read(DataInputStream input) throws IOException {
    int type = input.readUnsignedByte();
    if (type == 'H') {
      throw new ConnectException(tunnelError(input));
    }
    byte[] payload = new byte[readLength(input)];
    input.readFully(payload);
    return new Frame(type, payload);
  }

  private static int readLength(DataInputStream input) throws IOException {
    int length = input.readInt();
    if (length < 0 || length > MAX_PAYLOAD_BYTES) {
      throw new ProtocolException("received a frame with the invalid length " + length);
    }
    return length;
  }

  /** Returns the size of all payloads that have been received. Can be called from any thread. */
  long receivedBytes() {
    return receivedBytes.get();
  }

  /** The local end of a tunnel reports a failure as an HTTP response. */
  private static String tunnelError(InputStream input) throws IOException {
    String response = new String(input.readNBytes(MAX_PAYLOAD_BYTES), UTF_8);
    try {
      return ApiCodec.decodeUntrusted(
              response.substring(response.indexOf("\r\n\r\n") + 1), HttpError.class)
          .message();
    } catch (IllegalArgumentException e) {
      throw new ProtocolException("received a malformed response");
    }
  }

  /** Returns the next message, which must have the given type. */
  public <T extends TransferMessage> T receive(Class<T> type) throws IOException {
    TransferMessage message = read().message();
    if (!type.isInstance(message)) {
      throw new ProtocolException(
          "expected the message %s, but received %s"
              .formatted(type.getSimpleName(), message.getClass().getSimpleName()));
    }
    return type.cast(message);
  }

  /** Copies the next stream to an output, and flushes the output after each part. */
  public void receiveStream(OutputStream stream) throws IOException {
    if (receiveBuffer == null) {
      receiveBuffer = new byte[MAX_PAYLOAD_BYTES];
    }
    while (input.readUnsignedByte() == STREAM) {
      int length = readLength(input);
      if (length == 0) {
        return;
      }
      input.readFully(receiveBuffer, 0, length);
      receivedBytes.addAndGet(length);
      stream.write(receiveBuffer, 0, length);
      stream.flush();
    }
    throw new ProtocolException("received a message inside a stream");
  }

  /** Returns the next stream, which must be read to its end before anything else is received. */
  InputStream readStream() {
    return new InputStream() {
      private ByteBuffer part = ByteBuffer.allocate(0);
      private boolean ended;

      @Override
      public int read() throws IOException {
        return hasMore() ? Byte.toUnsignedInt(part.get()) : -1;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length > 0 && !hasMore()) {
          return -1;
        }
        int count = Math.min(length, part.remaining());
        part.get(bytes, offset, count);
        return count;
      }

      private boolean hasMore() throws IOException {
        if (!ended && !part.hasRemaining()) {
          Frame frame = TransferLink.this.read();
          if (!frame.isStream()) {
            throw new ProtocolException("received a message inside a stream");
          }
          part = ByteBuffer.wrap(frame.payload);
          ended = frame.size() == 0;
        }
        return !ended;
      }
    };
  }

  /** Sends a frame that another link has received. */
  public void send(Frame frame) throws IOException {
    write(
        frame.type,
        ByteBuffer.allocate(HEADER_BYTES + frame.size()).put(HEADER_BYTES, frame.payload),
        frame.size());
  }

  /** Sends a message. */
  public void send(TransferMessage message) throws IOException {
    byte[] json = ApiCodec.encode(message).getBytes(UTF_8);
    send(new Frame(MESSAGES.indexOf(message.getClass()) + 1, json));
  }

  /** Sends the rest of an input as a stream. */
  public void sendStream(InputStream stream) throws IOException {
    if (sendBuffer == null) {
      sendBuffer = new byte[HEADER_BYTES + PART_BYTES];
    }
    ByteBuffer frame = ByteBuffer.wrap(sendBuffer);
    int length;
    do {
      length = Math.max(0, stream.read(sendBuffer, HEADER_BYTES, PART_BYTES));
      write(STREAM, frame, length);
    } while (length > 0);
  }

  /** Writes the content of a stream. */
  interface StreamWriter {
    void writeTo(OutputStream output) throws IOException;
  }

  /** Sends the output of a writer as a stream, which does not end if the writer fails. */
  void writeStream(StreamWriter writer) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + PART_BYTES).position(HEADER_BYTES);
    OutputStream parts =
        new OutputStream() {
          @Override
          public void write(int value) throws IOException {
            write(new byte[] {(byte) value});
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
              int count = Math.min(length - done, frame.remaining());
              frame.put(bytes, offset + done, count);
              done += count;
              if (!frame.hasRemaining()) {
                flush();
              }
            }
          }

          @Override
          public void flush() throws IOException {
            if (frame.position() > HEADER_BYTES) {
              TransferLink.this.write(STREAM, frame, frame.position() - HEADER_BYTES);
              frame.position(HEADER_BYTES);
            }
          }
        };
    writer.writeTo(parts);
    parts.flush();
    write(STREAM, frame, 0);
  }

  /** Fills in the header of a frame whose payload is in place, and sends both in one write. */
  private void write(int type, ByteBuffer frame, int length) throws IOException {
    frame.put(0, (byte) type).putInt(1, length);
    writing.lock();
    try {
      output.write(frame.array(), frame.arrayOffset(), HEADER_BYTES + length);
    } finally {
      writing.unlock();
    }
  }

  /** Closes the connection, which makes all blocked calls fail. */
  @Override
  public void close() {
    try {
      connection.close();
    } catch (IOException _) {
      // The descriptor is released in any case.
    }
  }
}
