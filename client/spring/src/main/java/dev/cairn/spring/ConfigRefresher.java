package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Query;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.config.ConfigData;

/**
 * Gives the application a reading of its configuration as a whole, or not at all. Thread-safe; one refresh runs at a
 * time.
 *
 * <p>Spring changes one bean after the other, and stops at the first that fails. {@link TypeCheck} finds the usual
 * cause before any has changed. After every failure, a second refresh brings the last good values back.
 */
final class ConfigRefresher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigRefresher.class);

    final ConfigImport imported;
    final EtcdClient client;
    private final boolean ownsClient;
    private final TypeCheck types;

    /** The last reading that the application has refused, and why. Guarded by this. */
    private @Nullable Refusal refusal;

    private record Refusal(ConfigReading reading, SetupException why) {}

    ConfigRefresher(ConfigImport imported, EtcdClient client, boolean ownsClient, TypeCheck types) {
        this.ownsClient = ownsClient;
        this.imported = imported;
        this.client = client;
        this.types = types;
    }

    /**
     * Reads the keys, and refreshes the application even if they are the same, because its files may have changed.
     *
     * @param spring runs Spring's refresh, and returns the names of the changed properties
     */
    synchronized Set<String> refresh(Supplier<Set<String>> spring) {
        if (ConfigLoader.REFRESHED.isBound()) {
            return spring.get();
        }
        try {
            return take(read(UnaryOperator.identity()), spring);
        } catch (EtcdException e) {
            SetupException failure = report(imported.unreadable(e));
            if (!imported.mayFail) {
                throw failure;
            }
            return run(imported.dataOf(imported.state().inUse()), spring);
        }
    }

    /**
     * Refreshes the application if the keys have changed, and reports any failure.
     *
     * @param comparesValues false to compare only the revisions of the keys, which is cheaper
     */
    synchronized void follow(boolean comparesValues, Supplier<Set<String>> spring) {
        ConfigReading inUse = imported.state().inUse();
        ConfigReading last = refusal == null ? inUse : refusal.reading();
        try {
            ConfigReading now = read(comparesValues ? UnaryOperator.identity() : Query::keysOnly);
            if (!comparesValues) {
                now = now.versions().equals(last.versions())
                        ? new ConfigReading(now.revision(), last.keys())
                        : read(UnaryOperator.identity());
            }
            if (now.keys().equals(inUse.keys())) {
                confirm(now);
            } else if (refusal != null && now.keys().equals(last.keys())) {
                report(refusal.why());
            } else {
                take(now, spring);
            }
        } catch (EtcdException e) {
            report(imported.unreadable(e));
        } catch (SetupException _) {
            // It has been reported, and a later change of the keys ends it.
        }
    }

    private ConfigReading read(UnaryOperator<Query> form) {
        return ConfigReading.read(client, imported.contexts, form);
    }

    private Set<String> take(ConfigReading reading, Supplier<Set<String>> spring) {
        try {
            Set<String> changed = runOrUndo(imported.dataOf(reading), spring);
            confirm(reading);
            return changed;
        } catch (SetupException e) {
            refusal = new Refusal(reading, e);
            throw report(e);
        }
    }

    private Set<String> runOrUndo(ConfigData data, Supplier<Set<String>> spring) {
        try {
            Set<String> changed = run(data, spring);
            types.checkScopedBeans();
            return changed;
        } catch (RuntimeException e) {
            try {
                run(imported.dataOf(imported.state().inUse()), spring);
            } catch (RuntimeException again) {
                LOG.error("Some beans may lack their last good values too.", TypeCheck.withoutValues(again));
            }
            throw TypeCheck.withoutValues(e);
        }
    }

    private static Set<String> run(ConfigData data, Supplier<Set<String>> spring) {
        return ScopedValue.where(ConfigLoader.REFRESHED, data).call(spring::get);
    }

    private void confirm(ConfigReading reading) {
        if (imported.state().error() != null) {
            LOG.info("The configuration is current again, at revision {}.", reading.revision());
        }
        refusal = null;
        imported.confirm(reading);
    }

    private SetupException report(SetupException failure) {
        if (imported.fail(failure.problem())) {
            boolean isOfApplication = failure.getCause() != null && !(failure.getCause() instanceof EtcdException);
            LOG.error(
                    "The last good configuration stays. " + failure.problem(),
                    isOfApplication ? failure.getCause() : null);
        }
        return failure;
    }

    @Override
    public void close() {
        if (ownsClient) {
            client.close();
        }
    }
}
