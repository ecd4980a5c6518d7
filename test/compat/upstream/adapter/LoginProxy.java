package samsa.upstream;

import java.io.*;
import java.net.*;
import java.util.*;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.Utils;

/**
 * Replaces a test's principal builder, which Samsa cannot load. It accepts the connections of a
 * plaintext listener, and authenticates each with SASL PLAIN as the user that the builder chooses.
 */
final class LoginProxy implements Closeable {
  /** The users that the builders of some tests switch to while their nodes run. */
  static final List<String> LATER_USERS =
      List.of("ANONYMOUS", "Unauthorized", "ThrottledPrincipal", "UnthrottledPrincipal");

  final int backendPort;
  private final KafkaPrincipalBuilder builder;
  private final String listener;
  private final ServerSocket server = new ServerSocket();

  LoginProxy(String builderClass, String listener, int port, int backendPort) throws Exception {
    builder = Utils.newInstance(builderClass, KafkaPrincipalBuilder.class);
    this.listener = listener;
    this.backendPort = backendPort;
    server.setReuseAddress(true);
    server.bind(new InetSocketAddress("127.0.0.1", port));
    new Thread(this::accept).start();
  }

  String user() {
    var principal =
        builder.build(new PlaintextAuthenticationContext(server.getInetAddress(), listener));
    if (!principal.getPrincipalType().equals("User"))
      throw new Hooks.NotApplicable("plugin or feature: principal types");
    return principal.getName();
  }

  private void accept() {
    try {
      while (true) {
        Socket client = server.accept();
        new Thread(() -> serve(client)).start();
      }
    } catch (IOException closed) {
      // The node has stopped.
    }
  }

  private void serve(Socket client) {
    try (client;
        var backend = new Socket("127.0.0.1", backendPort)) {
      Wire.authenticate(backend, user());
      new Thread(() -> copy(backend, client)).start();
      copy(client, backend);
    } catch (IOException refused) {
      // The client sees a closed connection, and retries.
    }
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException closed) {
      // Either end has disconnected.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
