package samsa.upstream;

import java.io.*;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.*;

/** Sends the adapter's own requests on a socket. */
final class Wire {
  /** The password of every user that the adapter creates. */
  static final String PASSWORD = "harness";

  static void authenticate(Socket socket, String user) throws IOException {
    send(socket, new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
    send(
        socket,
        new SaslAuthenticateRequestData().setAuthBytes(("\0" + user + "\0" + PASSWORD).getBytes()),
        1);
  }

  static ApiMessage send(Socket socket, ApiMessage request, int version) throws IOException {
    var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "harness", 1);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    socket
        .getOutputStream()
        .write(
            ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
    var in = new DataInputStream(socket.getInputStream());
    return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header)
        .data();
  }
}
