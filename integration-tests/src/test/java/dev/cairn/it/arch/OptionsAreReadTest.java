package dev.cairn.it.arch;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.cairn.config.CommandLine;
import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: no option is accepted and then ignored without a warning. Method: in the bytecode, calls must lead from outside
 * the package of the options to each row of the table. Validation and the log line at the start do not count.
 */
@Timeout(120)
class OptionsAreReadTest {
    private static final String CONFIG = ServerConfig.class.getPackageName();

    /** Large packages that cannot depend on the options. */
    private static final Pattern BELOW = Pattern.compile(".*/dev/cairn/(proto|raft|mvcc|bbolt|client|shaded)/.*");

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.matches(BELOW))
            .importPackages("dev.cairn");

    /** The command line acts on the first. The logger has one valid value. */
    private static final Set<String> HANDLED_WHILE_PARSING = Set.of("VERSION", "LOGGER");

    @Test
    void shouldReadEveryOptionOrDeclareThatItHasNoEffect() throws ReflectiveOperationException {
        List<String> read = new ArrayList<>();
        List<String> ignored = new ArrayList<>();
        for (JavaField row : CLASSES.get(CONFIG + ".Options").getFields()) {
            if (!row.getRawType().getName().equals(CONFIG + ".Option")) {
                continue;
            }
            Field field = row.reflect();
            field.setAccessible(true);
            if (hasEffect(field.get(null))) {
                (isRead(row) ? read : ignored).add(row.getName());
            }
        }
        assertThat(read).hasSizeGreaterThan(100);
        assertThat(ignored).containsExactlyInAnyOrderElementsOf(HANDLED_WHILE_PARSING);
    }

    @Test
    void shouldReadEveryFeatureGateOrDeclareThatItHasNoEffect() throws ReflectiveOperationException {
        for (FeatureGate gate : FeatureGate.values()) {
            assertThat(isRead(CLASSES.get(FeatureGate.class).getField(gate.name())))
                    .as(gate.gateName())
                    .isEqualTo(hasEffect(gate));
        }
    }

    private static boolean hasEffect(Object optionOrGate) throws ReflectiveOperationException {
        Method method = optionOrGate.getClass().getDeclaredMethod("hasEffect");
        method.setAccessible(true);
        return (Boolean) method.invoke(optionOrGate);
    }

    private static boolean isRead(JavaField row) {
        Set<JavaCodeUnit> seen = new HashSet<>();
        return row.getAccessesToSelf().stream().anyMatch(access -> isUsed(access.getOrigin(), seen));
    }

    /** Whether the code is outside the package of the options, or is called from there. */
    private static boolean isUsed(JavaCodeUnit code, Set<JavaCodeUnit> seen) {
        JavaClass owner = code.getOwner();
        if (!owner.getPackageName().equals(CONFIG)) {
            return true;
        }
        if (owner.isEquivalentTo(CommandLine.class) || owner.getSimpleName().equals("StartFields")) {
            return false;
        }
        return seen.add(code) && code.getAccessesToSelf().stream().anyMatch(call -> isUsed(call.getOrigin(), seen));
    }
}
