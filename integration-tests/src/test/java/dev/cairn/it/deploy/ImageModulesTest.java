package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the image's Java runtime has every module that the server needs. Method: {@code jdeps} derives the modules of
 * Cairn's classes. Libraries refer to many modules for features that are not used, so for them a server is started.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(180)
class ImageModulesTest {
    @TempDir
    Path directory;

    @Test
    void shouldHaveTheModulesThatTheServerNeeds() throws Exception {
        Matcher modules = Pattern.compile("--add-modules[\\s\\\\]+(\\S+)")
                .matcher(Files.readString(Programs.repository().resolve("deploy/container/Dockerfile")));
        assertThat(modules.find()).isTrue();
        Path jar;
        // Without epoll, the JDK's socket options are used.
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)
                .withVariables(Map.of(
                        "CAIRN_JAVA_OPTS",
                        "--limit-modules=" + modules.group(1) + " -Dcairn.net.nio=true",
                        "CAIRN_CACHE",
                        "off"))) {
            server.start();
            assertThat(server.page("/health")).startsWith("200 ");
            assertThat(server.page("/metrics")).startsWith("200 ");
            assertThat(Files.readString(Path.of("/proc/" + server.pid() + "/maps")))
                    .as("a member without TLS does not load the native ciphers")
                    .doesNotContain("CorrettoCryptoProvider");
            List<String> command = List.of(Files.readString(Path.of("/proc/" + server.pid() + "/cmdline"))
                    .split("\0"));
            jar = Path.of(command.get(command.indexOf("-cp") + 1));
        }
        assertThat(modulesOf(ownClasses(jar)))
                .contains("java.base", "jdk.net")
                .isSubsetOf(modules.group(1).split(","));
    }

    private Path ownClasses(Path jar) throws IOException {
        Path own = directory.resolve("own.jar");
        try (ZipFile all = new ZipFile(jar.toFile());
                ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(own))) {
            for (ZipEntry entry : Collections.list(all.entries())) {
                if (entry.getName().matches("dev/cairn/(?!proto/).*\\.class")) {
                    out.putNextEntry(new ZipEntry(entry.getName()));
                    try (InputStream in = all.getInputStream(entry)) {
                        in.transferTo(out);
                    }
                }
            }
        }
        return own;
    }

    private static List<String> modulesOf(Path jar) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status = ToolProvider.findFirst("jdeps").orElseThrow().run(out, out, "-summary", jar.toString());
        assertThat(status).as("%s", text).isZero();
        return text.toString()
                .lines()
                .map(line -> line.substring(line.indexOf("-> ") + 3))
                .filter(module -> !module.equals("not found"))
                .toList();
    }
}
