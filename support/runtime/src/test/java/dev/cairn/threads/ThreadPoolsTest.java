package dev.cairn.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ThreadPoolsTest {
    @Test
    void shouldRejectTasksWhileTheQueueIsFull() throws Exception {
        ThreadPoolExecutor pool = ThreadPools.create("etcd-test", 1, 1);
        CountDownLatch release = new CountDownLatch(1);
        try {
            pool.submit(() -> {
                release.await();
                return null;
            });
            Future<Thread> queued = pool.submit(Thread::currentThread);
            assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
            release.countDown();
            assertThat(queued.get().getName()).isEqualTo("etcd-test");
            assertThat(queued.get().isDaemon()).isTrue();
            assertThat(pool.allowsCoreThreadTimeOut()).isTrue();
        } finally {
            pool.shutdownNow();
        }
    }
}
