package dev.cairn.crypto.tls;

import io.grpc.netty.shaded.io.netty.util.internal.logging.InternalLogger;
import io.grpc.netty.shaded.io.netty.util.internal.logging.InternalLoggerFactory;
import io.grpc.netty.shaded.io.netty.util.internal.logging.Slf4JLoggerFactory;
import java.lang.reflect.Proxy;

/**
 * Turns off gRPC's log of HTTP/2 frames, which has passwords, tokens and values. In the Java libraries its logger is
 * under {@code dev.cairn}, so an application turns it on together with ours. Only gRPC's private copy of Netty is
 * affected. Thread-safe.
 */
public final class FrameLogs {
    private FrameLogs() {}

    /** Call this before a channel or a server of gRPC is built. */
    public static synchronized void silence() {
        InternalLoggerFactory present = InternalLoggerFactory.getDefaultFactory();
        if (!(present instanceof WithoutFrames)) {
            InternalLoggerFactory.setDefaultFactory(new WithoutFrames());
        }
    }

    private static final class WithoutFrames extends InternalLoggerFactory {
        @Override
        protected InternalLogger newInstance(String name) {
            if (!name.endsWith(".NettyClientHandler") && !name.endsWith(".NettyServerHandler")) {
                return ((Slf4JLoggerFactory) Slf4JLoggerFactory.INSTANCE).newInstance(name);
            }
            return (InternalLogger) Proxy.newProxyInstance(
                    InternalLogger.class.getClassLoader(),
                    new Class<?>[] {InternalLogger.class},
                    (_, method, _) -> method.getReturnType() == boolean.class ? false : null);
        }
    }
}
