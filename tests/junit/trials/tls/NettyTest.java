import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.security.PrivateKey;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Netty, as in the Javadoc of SslContextBuilder. It chooses BoringSSL if it has netty-tcnative. */
class NettyTest {
  /** Other classes use it too, so it is a daemon that ends with the JVM. */
  private static final EventLoopGroup THREAD =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("netty", true), NioIoHandler.newFactory());

  @BeforeAll
  static void loadBoringSsl() {
    OpenSsl.ensureAvailability();
  }

  @Test
  void takesKeyManagers() {
    Handshake.tryBothEnds(
        h -> serve(h, SslContextBuilder.forServer(h.keyManagers()).build()),
        h -> call(h, forClient().keyManager(h.keyManagers()).build()));
  }

  @Test
  void takesRsaKey() throws Exception {
    serveAndCallWithKey("rsa");
  }

  /** Netty chooses this SslProvider by itself if it lacks netty-tcnative. */
  @Test
  void takesKeyWithJdk() {
    Handshake.tryBothEnds(
        h -> serve(h, serverWithKey(h).sslProvider(SslProvider.JDK).build()),
        h -> call(h, clientWithKey(h).sslProvider(SslProvider.JDK).build()));
  }

  static void serveAndCallWithKey(String label) throws Exception {
    OpenSsl.ensureAvailability();
    Handshake.tryWith(label, handshake -> serve(handshake, serverWithKey(handshake).build()));
    Handshake.tryWith(label, handshake -> call(handshake, clientWithKey(handshake).build()));
  }

  static SslContextBuilder serverWithKey(Handshake handshake) throws Exception {
    PrivateKey key = Application.privateKey(handshake.label());
    return SslContextBuilder.forServer(key, Application.certificate(handshake.label()));
  }

  static SslContextBuilder clientWithKey(Handshake handshake) throws Exception {
    PrivateKey key = Application.privateKey(handshake.label());
    return forClient().keyManager(key, Application.certificate(handshake.label()));
  }

  private static SslContextBuilder forClient() throws Exception {
    return SslContextBuilder.forClient().trustManager(Peer.trustManagers());
  }

  static String serve(Handshake handshake, SslContext context) throws Exception {
    return whileServing(context, port -> Peer.call(port, handshake.protocol()));
  }

  static <T> T whileServing(SslContext context, Clients<T> clients) throws Exception {
    var initializer =
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel channel) {
            channel.pipeline().addLast(context.newHandler(channel.alloc()), new EmptyPage());
          }
        };
    var bootstrap = new ServerBootstrap().group(THREAD).channel(NioServerSocketChannel.class);
    Channel server = bootstrap.childHandler(initializer).bind(Peer.ANY_PORT).sync().channel();

    try {
      return clients.call(((InetSocketAddress) server.localAddress()).getPort());
    } finally {
      server.close().sync();
    }
  }

  static String call(Handshake handshake, SslContext context) throws Exception {
    try (var peer = new Peer(handshake.protocol())) {
      return request(context, peer.port()).get(Peer.PATIENCE_SECONDS, SECONDS);
    }
  }

  static CompletableFuture<String> request(SslContext context, int port) throws Exception {
    var request = new PageRequest();
    var initializer =
        new ChannelInitializer<Channel>() {
          @Override
          protected void initChannel(Channel channel) {
            var tls = context.newHandler(channel.alloc(), Peer.HOST, port);
            channel.pipeline().addLast(tls, request);
          }
        };
    var bootstrap = new Bootstrap().group(THREAD).channel(NioSocketChannel.class);
    bootstrap.handler(initializer).connect(Peer.HOST, port).sync();
    return request.body;
  }

  private static final class EmptyPage extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext channel, ByteBuf request) {
      channel.writeAndFlush(Unpooled.copiedBuffer("HTTP/1.0 200 OK\r\n\r\n", US_ASCII));
    }
  }

  private static final class PageRequest extends SimpleChannelInboundHandler<ByteBuf> {
    private final StringBuilder answer = new StringBuilder();
    private final CompletableFuture<String> body = new CompletableFuture<>();

    @Override
    public void channelActive(ChannelHandlerContext channel) {
      channel.writeAndFlush(Unpooled.copiedBuffer(Peer.REQUEST, US_ASCII));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext channel, ByteBuf part) {
      answer.append(part.toString(US_ASCII));
    }

    @Override
    public void channelInactive(ChannelHandlerContext channel) {
      body.complete(answer.substring(answer.lastIndexOf("\n") + 1));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext channel, Throwable cause) {
      body.completeExceptionally(cause);
      channel.close();
    }
  }
}
