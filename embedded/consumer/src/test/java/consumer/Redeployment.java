package consumer;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdNode;
import java.io.File;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Deploys and undeploys an application, as a servlet container does, and prints what is left of it. */
public final class Redeployment {
    private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

    private Redeployment() {}

    /** A node, and a cluster in which the leadership is handed over. */
    public static final class Application implements Runnable {
        @Override
        public void run() {
            try (var node =
                    EtcdNode.builder().dataDirectory(TEMPORARY.resolve("data")).start()) {
                node.ready().join();
                node.client()
                        .put(
                                "key",
                                "long".repeat(10_000),
                                node.client().async().lease().join());
                node.client().get("key");
            }
            // Unlike a node, a cluster for tests uses its caller's thread, and leaves Netty's thread-locals there.
            CompletableFuture.runAsync(Application::handOver, task -> new Thread(task).start())
                    .join();
        }

        private static void handOver() {
            try (var cluster = EmbeddedEtcd.builder().members(2).start()) {
                cluster.leader().stop();
            }
        }
    }

    /** The thread outlives the application, as those of a container do. */
    private static WeakReference<ClassLoader> deploy(ReferenceQueue<ClassLoader> collected) throws Exception {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        try (var loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            ((Runnable) loader.loadClass(Application.class.getName())
                            .getConstructor()
                            .newInstance())
                    .run();
            Thread.currentThread().setContextClassLoader(null);
            return new WeakReference<>(loader, collected);
        }
    }

    public static void main(String[] arguments) throws Exception {
        ReferenceQueue<ClassLoader> collected = new ReferenceQueue<>();
        WeakReference<ClassLoader> loader = deploy(collected);

        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!loader.refersTo(null) && deadline - System.nanoTime() > 0) {
            System.gc();
            collected.remove(100);
        }
        System.out.println("collected: " + loader.refersTo(null));
        System.out.println("files: " + List.of(TEMPORARY.toFile().list()));
        System.out.println("threads: " + Thread.getAllStackTraces().keySet());
    }
}
