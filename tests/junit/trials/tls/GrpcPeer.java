import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCredentials;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextServerCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** The other end of a gRPC call, which has only software keys. */
final class GrpcPeer {
  private static final MethodDescriptor<String, String> DESCRIBE =
      MethodDescriptor.newBuilder(new Text(), new Text())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("Tls/Describe")
          .build();

  /** What each end has seen of the other. */
  private record Seen(String byClient, String byServer) {}

  private GrpcPeer() {}

  /** Calls a server with these credentials, and returns what the client has seen. */
  static String call(ServerCredentials server, String protocol) throws Exception {
    SslContext context =
        GrpcSslContexts.forClient().trustManager(Peer.trustManagers()).protocols(protocol).build();
    return connect(server, NettySslContextChannelCredentials.create(context)).byClient();
  }

  /** Answers a client with these credentials, and returns what the server has seen. */
  static String answer(ChannelCredentials client, String protocol) throws Exception {
    SslContext context =
        GrpcSslContexts.configure(SslContextBuilder.forServer(Peer.keyManagers()))
            .trustManager(Peer.trustManagers())
            .clientAuth(ClientAuth.REQUIRE)
            .protocols(protocol)
            .build();
    return connect(NettySslContextServerCredentials.create(context), client).byServer();
  }

  static <T> T whileServing(ServerCredentials credentials, Clients<T> clients) throws Exception {
    var service = ServerServiceDefinition.builder("Tls").addMethod(DESCRIBE, GrpcPeer::describe);
    Server server =
        NettyServerBuilder.forAddress(Peer.ANY_PORT, credentials)
            .addService(service.build())
            .build();

    try {
      return clients.call(server.start().getPort());
    } finally {
      server.shutdownNow().awaitTermination(Peer.PATIENCE_SECONDS, SECONDS);
    }
  }

  /** Returns a client that only opens a connection. */
  static Conduct.Client connecting(ChannelCredentials credentials) {
    return port -> {
      ManagedChannel channel = channelTo(port, credentials);
      channel.getState(true);
      return channel::shutdownNow;
    };
  }

  private static Seen connect(ServerCredentials ofServer, ChannelCredentials ofClient)
      throws Exception {
    return whileServing(ofServer, port -> ask(channelTo(port, ofClient)));
  }

  private static ManagedChannel channelTo(int port, ChannelCredentials credentials) {
    return Grpc.newChannelBuilderForAddress(Peer.HOST, port, credentials).build();
  }

  private static Seen ask(ManagedChannel channel) throws Exception {
    try {
      var options = CallOptions.DEFAULT.withDeadlineAfter(Peer.PATIENCE_SECONDS, SECONDS);
      ClientCall<String, String> call = channel.newCall(DESCRIBE, options);
      String answer = ClientCalls.blockingUnaryCall(call, "");
      var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      return new Seen(Peer.describe(session), answer);
    } finally {
      channel.shutdownNow().awaitTermination(Peer.PATIENCE_SECONDS, SECONDS);
    }
  }

  private static ServerCall.Listener<String> describe(
      ServerCall<String, String> call, Metadata headers) {
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onHalfClose() {
        call.sendHeaders(new Metadata());
        call.sendMessage(Peer.describe(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)));
        call.close(Status.OK, new Metadata());
      }
    };
  }

  /** Messages in plain text, which need no generated code. */
  private static final class Text implements MethodDescriptor.Marshaller<String> {
    @Override
    public InputStream stream(String text) {
      return new ByteArrayInputStream(text.getBytes(UTF_8));
    }

    @Override
    public String parse(InputStream stream) {
      try {
        return new String(stream.readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
