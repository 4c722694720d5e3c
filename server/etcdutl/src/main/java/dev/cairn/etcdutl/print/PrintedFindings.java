package dev.cairn.etcdutl.print;

import dev.cairn.storage.check.Findings;
import java.io.PrintWriter;

/** Prints the results of a check as they are found. Confined to one thread. */
public final class PrintedFindings implements Findings, AutoCloseable {
    /** Further problems are only counted. */
    private static final int PRINTED_MAX = 100;

    private final PrintWriter out;
    private final ProgressLine progress;
    private final boolean printsFacts;
    private long problems;

    public PrintedFindings(PrintWriter out, PrintWriter err) {
        this(out, err, /* printsFacts= */ true);
    }

    private PrintedFindings(PrintWriter out, PrintWriter err, boolean printsFacts) {
        this.out = out;
        this.progress = new ProgressLine(err);
        this.printsFacts = printsFacts;
    }

    /** For a check that is only a step of another command. */
    public static PrintedFindings withoutFacts(PrintWriter out, PrintWriter err) {
        return new PrintedFindings(out, err, /* printsFacts= */ false);
    }

    @Override
    public void problem(String what) {
        if (++problems <= PRINTED_MAX) {
            progress.close();
            out.println("PROBLEM " + what);
        }
    }

    @Override
    public void fact(String what) {
        if (printsFacts) {
            progress.close();
            out.println("        " + what);
        }
    }

    @Override
    public void at(String step, long done, long all) {
        progress.at(step, done, all);
    }

    public long problems() {
        return problems;
    }

    /** Prints the verdict as the last line, and returns whether there was no problem. */
    public boolean conclude(String withoutProblems, String withProblems) {
        close();
        if (problems > PRINTED_MAX) {
            out.println("... and " + (problems - PRINTED_MAX) + " more");
        }
        out.println(problems == 0 ? withoutProblems : withProblems);
        return problems == 0;
    }

    @Override
    public void close() {
        progress.close();
    }
}
