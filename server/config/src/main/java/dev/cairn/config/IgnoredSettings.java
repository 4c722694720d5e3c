package dev.cairn.config;

import java.io.File;
import java.util.List;
import java.util.Map;

/**
 * Judges the settings that a member does not read: unknown keys and variables, and flags and variables beside a
 * configuration file. etcd ignores them all. Here the start is refused if one of them asks for a protection that the
 * member would lack, or names the directory with the member's data. Confined to one call.
 */
final class IgnoredSettings {
    /** The options that guard against a leak or a loss when they differ from their defaults. */
    static final List<Option<?>> GUARDS = List.of(
            Options.CLIENT_CERT_AUTH,
            Options.TRUSTED_CA_FILE,
            Options.CERT_FILE,
            Options.KEY_FILE,
            Options.AUTO_TLS,
            Options.CLIENT_CRL_FILE,
            Options.CLIENT_CERT_ALLOWED_CN,
            Options.CLIENT_CERT_ALLOWED_HOSTNAME,
            Options.PEER_CLIENT_CERT_AUTH,
            Options.PEER_TRUSTED_CA_FILE,
            Options.PEER_CERT_FILE,
            Options.PEER_KEY_FILE,
            Options.PEER_AUTO_TLS,
            Options.PEER_CRL_FILE,
            Options.PEER_CERT_ALLOWED_CN,
            Options.PEER_CERT_ALLOWED_HOSTNAME,
            Options.TLS_MIN_VERSION,
            Options.CIPHER_SUITES,
            Options.HOST_WHITELIST,
            Options.INITIAL_ROOT_PASSWORD_FILE,
            Options.ENABLE_V2,
            Options.ENABLE_GRPC_GATEWAY,
            Options.CONSOLE,
            Options.ALLOW_REPLACEMENTS,
            Options.READ_ONLY,
            Options.AUDIT_LOG,
            Options.AUDIT_SYNC,
            Options.BACKUP_DIR,
            Options.BACKUP_URL,
            Options.BACKUP_KEY_FILE,
            Options.DATA_DIR);

    private final Values used;

    /** @param used the values that the member has read */
    IgnoredSettings(Values used) {
        this.used = used;
    }

    void checkBeside(Values flags, Map<String, String> environment) throws ConfigException {
        String beside = " has no effect beside a configuration file";
        for (Option<?> option : GUARDS) {
            check(option, flags.get(option), "--" + option.name + beside);
            String variable = option.environmentName();
            checkText(option, StrayCharacters.checkedVariable(environment, option), variable + beside);
        }
    }

    /**
     * Judges the unknown variables of a member without a file. Other programs have variables with the same prefix, so
     * only a near miss counts, or the name that a CA had up to etcd 3.3.
     */
    void checkUnknownVariables(Map<String, String> unknown) throws ConfigException {
        for (Map.Entry<String, String> variable : unknown.entrySet()) {
            String name = variable.getKey();
            Option<?> meant = switch (name) {
                case "ETCD_CA_FILE" -> used.isChanged(Options.CERT_FILE) ? Options.TRUSTED_CA_FILE : null;
                case "ETCD_PEER_CA_FILE" -> Options.PEER_TRUSTED_CA_FILE;
                default -> MeantOption.ofVariable(name).orElse(null);
            };
            if (meant != null
                    && GUARDS.contains(meant)
                    && meant != Options.DATA_DIR
                    && isGuard(meant, valueOf(meant, variable.getValue()))
                    && !isInEffect(meant)) {
                throw new ConfigException("the variable " + name + " is unknown, and has no effect; set "
                        + meant.environmentName() + ", or unset that variable");
            }
        }
    }

    /** @param problem says which setting has no effect */
    void checkText(Option<?> option, String text, String problem) throws ConfigException {
        check(option, valueOf(option, text), problem);
    }

    private static Object valueOf(Option<?> option, String text) {
        try {
            return text.isEmpty() ? text : option.parse(text);
        } catch (ConfigException e) {
            // A text such as "yes" still shows what was meant.
            return text;
        }
    }

    private void check(Option<?> option, Object value, String problem) throws ConfigException {
        if (!isGuard(option, value)) {
            return;
        }
        if (option == Options.DATA_DIR) {
            checkDataDir(value.toString(), problem);
        } else if (!isInEffect(option)) {
            throw new ConfigException(problem + "; set " + place(option) + " of the file, or remove that setting");
        }
    }

    /** The CA of a port alone makes it demand certificates. */
    private boolean isInEffect(Option<?> option) {
        return isGuard(option, used.get(option))
                || (option == Options.CLIENT_CERT_AUTH && used.isChanged(Options.TRUSTED_CA_FILE))
                || (option == Options.PEER_CLIENT_CERT_AUTH && used.isChanged(Options.PEER_TRUSTED_CA_FILE));
    }

    private static boolean isGuard(Option<?> option, Object value) {
        if (option == Options.CONSOLE) {
            // YAML reads an unquoted "off" as false.
            return value.equals("off") || value.equals("false");
        }
        return !value.equals(option.defaultValue())
                && !List.of("", List.of(), List.of("*")).contains(value);
    }

    /** A member that has its data where the file says goes on, and so does a new one whose file names a directory. */
    private void checkDataDir(String ignored, String problem) throws ConfigException {
        boolean named = used.isChanged(Options.DATA_DIR);
        String directory = named ? used.get(Options.DATA_DIR) : used.get(Options.NAME) + ".etcd";
        if (!hasMember(directory) && (!named || hasMember(ignored))) {
            throw new ConfigException(problem + ", so the member would start without data in " + directory
                    + "; set \"data-dir: " + ignored + "\" in the file, or remove that setting");
        }
    }

    private static boolean hasMember(String dataDir) {
        return new File(dataDir, "member").exists();
    }

    /** The key of an option, with the section that it belongs to. */
    private static String place(Option<?> option) {
        String key = String.valueOf(option.fileKey);
        int dot = key.indexOf('.');
        return dot < 0 ? key + " at the top level" : key.substring(dot + 1) + " under " + key.substring(0, dot);
    }
}
