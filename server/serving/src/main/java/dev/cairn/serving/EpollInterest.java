package dev.cairn.serving;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.epoll.AbstractEpollStreamChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Native;
import java.lang.reflect.Method;

/**
 * Keeps a socket whose input has ended in the set of epoll. Netty removes a socket that waits for no event, but still
 * counts it as registered. When it later waits for room to write, the registration fails and the connection is closed.
 * An interest in errors, which epoll always reports, prevents the removal. Stateless.
 */
public final class EpollInterest {
    private EpollInterest() {}

    /** Call it on the event loop, when the end of the input is reported. */
    public static void keep(Channel channel) {
        if (!(channel instanceof AbstractEpollStreamChannel)) {
            return;
        }
        try {
            Method setFlag = AbstractEpollStreamChannel.class.getSuperclass().getDeclaredMethod("setFlag", int.class);
            setFlag.setAccessible(true);
            setFlag.invoke(channel, Native.EPOLLERR);
        } catch (ReflectiveOperationException | RuntimeException e) {
            // With another release of Netty, at worst a response that fills the socket is cut off.
        }
    }
}
