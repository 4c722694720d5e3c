package dev.cairn.it.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.StartFields;
import dev.cairn.it.config.Launch.Form;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Seed;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: where etcd starts and serves, Cairn does, with the same values. Method: etcd is started with one extreme value
 * at a time, as a flag, a variable or in a file. If it serves a put, a get and a watch, the values that it logs are
 * compared with those that Cairn reads. Cairn starts more slowly, so it must then serve with many of these at once.
 */
@Timeout(3600)
class SettingsComparisonTest {
    private static final int SETTINGS_TOGETHER = 12;

    /** Logged fields that describe the build or the run, that Cairn derives later, or that etcd never sets. */
    private static final Set<String> NOT_SETTINGS = Set.of(
            "git-sha",
            "go-version",
            "max-cpu-set",
            "max-cpu-available",
            "etcd-version",
            "member-initialized",
            "initial-cluster",
            "initial-corrupt-check");

    /** Counts that Cairn holds in 32 bits; see {@code docs/reference/differences.md}. */
    private static final Set<String> INTS = Set.of("max-wals", "max-snapshots", "max-request-bytes", "max-learners");

    /** etcd ignores these on the URLs of this test, which have no TLS. Cairn refuses them there. */
    private static final Pattern NEEDS_TLS = Pattern.compile(
            "(peer-)?(cert-file|key-file|trusted-ca-file|auto-tls|client-cert-auth)|(client|peer)-(crl-file|cert-allowed-.*)");

    private final long seed = Seed.choose();
    private final Random random = new Random(seed);
    private final List<String> differences = new ArrayList<>();

    @TempDir
    Path directory;

    @Test
    void shouldTakeSomeExtremeSettings() throws Exception {
        compare(10);
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldTakeAllExtremeSettings() throws Exception {
        compare(Integer.getInteger("cairn.settings", Integer.MAX_VALUE));
    }

    private void compare(int settingsPerForm) throws Exception {
        List<Setting> all =
                Setting.all(Command.run(List.of(Programs.real("etcd").toString(), "--help"), Duration.ofMinutes(1))
                        .success());
        assertThat(all).hasSizeGreaterThan(900);
        int compared = 0;
        for (Form form : Form.values()) {
            Collections.shuffle(all, random);
            List<Setting> served = new ArrayList<>();
            for (Setting setting : all.subList(0, Math.min(settingsPerForm, all.size()))) {
                if (servesAndIsReadAlike(setting, form)) {
                    served.add(setting);
                }
            }
            compared += served.size();
            while (!served.isEmpty()) {
                serveTogether(takeGroup(served), form);
            }
        }
        assertThat(String.join("\n", differences)).as(Seed.replay(seed)).isEmpty();
        assertThat(compared)
                .as("settings with which etcd serves")
                .isGreaterThan(Math.min(settingsPerForm, all.size()) / 2);
    }

    private boolean servesAndIsReadAlike(Setting setting, Form form) throws Exception {
        Launch launch = new Launch(List.of(setting), form, random.nextLong(), directory);
        Launch.Result real = launch.run(Programs.real("etcd"), Duration.ofSeconds(2));
        Outcome outcome = CommandLine.read(launch.arguments, launch.variables);
        if (!real.served()) {
            return false;
        }
        if (!(outcome instanceof Outcome.Start start)) {
            if (NEEDS_TLS.matcher(setting.name()).matches()
                    && outcome.toString().matches("(?s).*(would have|and has) no effect.*")) {
                return false;
            }
            differences.add(form + " " + setting + " is refused: " + outcome + " " + launch.file());
            return false;
        }
        JsonObject ours = new Gson().toJsonTree(StartFields.of(start.config())).getAsJsonObject();
        real.log()
                .lines()
                .filter(line -> line.startsWith("{") && line.contains("\"starting an etcd server\""))
                .limit(1)
                .forEach(line -> {
                    JsonObject logged = JsonParser.parseString(line).getAsJsonObject();
                    if (!setting.name().equals("cors") || setting.value().isEmpty()) {
                        // etcd allows all origins by default, and Cairn none.
                        logged.add("cors", new JsonArray());
                    }
                    for (String field : ours.keySet()) {
                        if (logged.has(field)
                                && !NOT_SETTINGS.contains(field)
                                && !comparable(field, ours.get(field)).equals(comparable(field, logged.get(field)))) {
                            differences.add(form + " " + setting + ": " + field + " is " + ours.get(field)
                                    + ", in etcd " + logged.get(field));
                        }
                    }
                });
        return true;
    }

    private static Object comparable(String field, JsonElement value) {
        if (value.isJsonArray()) {
            return new TreeSet<>(value.getAsJsonArray().asList().stream()
                    .map(JsonElement::getAsString)
                    .filter(text -> !text.isEmpty())
                    .toList());
        }
        if (!value.getAsJsonPrimitive().isNumber()) {
            return value;
        }
        BigInteger max = BigInteger.valueOf(INTS.contains(field) ? Integer.MAX_VALUE : Long.MAX_VALUE);
        BigInteger number = value.getAsBigInteger().min(max).max(max.negate());
        // For grpc-go no streams means no limit.
        return field.equals("max-concurrent-streams") && number.signum() == 0
                ? BigInteger.valueOf(0xffff_ffffL)
                : number;
    }

    /** Removes some settings of different flags from the list. */
    private static List<Setting> takeGroup(List<Setting> settings) {
        Set<String> names = new TreeSet<>();
        List<Setting> group = new ArrayList<>();
        settings.removeIf(each -> group.size() < SETTINGS_TOGETHER && names.add(each.name()) && group.add(each));
        return group;
    }

    /** Settings may exclude each other, so a group that fails is halved until the fault is found or gone. */
    private void serveTogether(List<Setting> group, Form form) throws Exception {
        Launch launch = new Launch(group, form, random.nextLong(), directory);
        Launch.Result ours = launch.run(Programs.ours(), Duration.ofSeconds(20));
        if (ours.served()) {
            return;
        }
        if (group.size() == 1) {
            List<String> lines = ours.log().lines().toList();
            differences.add(form + " " + group + " does not serve: "
                    + lines.subList(Math.max(0, lines.size() - 2), lines.size()));
            return;
        }
        serveTogether(group.subList(0, group.size() / 2), form);
        serveTogether(group.subList(group.size() / 2, group.size()), form);
    }
}
