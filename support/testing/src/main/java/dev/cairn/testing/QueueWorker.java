package dev.cairn.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.TagFilter.includeTags;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.reporting.legacy.xml.LegacyXmlReportGeneratingListener;

/**
 * A JVM of {@code .ci/queue}, which runs one test class of a module after another, and so stays warm. Confined to the
 * main thread.
 *
 * <p>The arguments name two pipes, because tests use the standard streams. A line of the first has a class, a tag
 * expression and the directory for the report, separated by tabs. The second gets {@code passed}, {@code failed} or
 * {@code empty} for each line.
 */
public final class QueueWorker {
    private static final int FRAMES_SHOWN = 40;

    private final Launcher launcher = LauncherFactory.create();

    /** Opened before {@link QuietOutput} redirects the stream. */
    private final PrintWriter console = new PrintWriter(System.out, true, UTF_8);

    private QueueWorker() {}

    public static void main(String[] pipes) {
        QueueWorker worker = new QueueWorker();
        try (BufferedReader jobs = Files.newBufferedReader(Path.of(pipes[0]));
                PrintStream results = new PrintStream(new FileOutputStream(pipes[1]), true, UTF_8)) {
            for (String job; (job = jobs.readLine()) != null; ) {
                String[] fields = job.split("\t");
                results.print(worker.run(fields[0], fields[1], Path.of(fields[2])));
            }
        } catch (IOException | RuntimeException | Error e) {
            e.printStackTrace(worker.console);
        }
        // Tests may have left threads that are no daemons.
        System.exit(0);
    }

    private String run(String className, String tags, Path reports) {
        TestPlan plan = launcher.discover(request()
                .selectors(selectClass(className))
                .filters(includeTags(tags))
                .build());
        if (!plan.containsTests()) {
            return "empty";
        }
        SummaryGeneratingListener summary = new SummaryGeneratingListener();
        launcher.execute(plan, summary, new LegacyXmlReportGeneratingListener(reports, console));
        summary.getSummary().printFailuresTo(console, FRAMES_SHOWN);
        return summary.getSummary().getTotalFailureCount() == 0 ? "passed" : "failed";
    }
}
