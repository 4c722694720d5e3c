package dev.cairn.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Invalid selections are rejected before a server is started. */
class BenchTest {
    private static String refusal(String... arguments) {
        StringWriter output = new StringWriter();
        CommandLine command = new CommandLine(new Bench()).setErr(new PrintWriter(output));
        String[] all = new String[arguments.length + 2];
        all[0] = "--ours=none";
        all[1] = "--oracle=none";
        System.arraycopy(arguments, 0, all, 2, arguments.length);
        assertThat(command.execute(all)).isEqualTo(CommandLine.ExitCode.USAGE);
        return output.toString();
    }

    @Test
    void shouldRefuseWhatThereIsNot() {
        assertThat(refusal("--work=walk")).contains("unknown workload \"walk\"");
        assertThat(refusal("--group=walks")).contains("unknown group \"walks\"");
        assertThat(refusal("--share=0")).contains("--share and --pairs must be at least 1");
        assertThat(refusal("--pairs=0")).contains("--share and --pairs must be at least 1");
        assertThat(refusal("--etcd-rate=0")).contains("--etcd-rate must be at least 1");
        assertThat(refusal("--warm-up=-1")).contains("--warm-up");
        assertThat(refusal("--operations", "--without-etcd")).contains("--operations needs etcd");
        assertThat(refusal("--seed=1", "--group=hot")).contains("--seed applies only");
        assertThat(refusal("--together", "--group=hot")).contains("--together needs --reference");
        assertThat(refusal("--seconds=0")).contains("--seconds");
    }
}
