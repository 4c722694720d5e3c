package dev.cairn.client;

import dev.cairn.gotext.GoDuration;
import java.nio.file.Path;
import java.text.ParseException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Reads the environment as etcdctl does. An empty variable counts as one that is not set. Immutable. */
final class EtcdctlVariables {
    private static final String PREFIX = "ETCDCTL_";

    private final Map<String, String> variables;

    EtcdctlVariables(Map<String, String> variables) {
        this.variables = variables;
    }

    /** @throws IllegalArgumentException if a value is invalid, or asks for what this client cannot do */
    void applyTo(EtcdClientBuilder builder) {
        refuse(get("DISCOVERY_SRV").isPresent(), "DISCOVERY_SRV", "list the members in ETCDCTL_ENDPOINTS");
        refuse(get("AUTH_JWT_TOKEN").isPresent(), "AUTH_JWT_TOKEN", "set ETCDCTL_USER and ETCDCTL_PASSWORD");
        refuse(
                flag("INSECURE_SKIP_TLS_VERIFY", false),
                "INSECURE_SKIP_TLS_VERIFY",
                "set ETCDCTL_CACERT to the members' authority, or to their own certificate");
        get("ENDPOINTS").ifPresent(list -> builder.endpoints(list.replace("\"", "")));
        get("CACERT").ifPresent(file -> builder.trustedCertificates(Path.of(file)));
        if (get("CERT").isPresent() || get("KEY").isPresent()) {
            builder.certificate(Path.of(require("CERT", "KEY")), Path.of(require("KEY", "CERT")));
        }
        get("USER").ifPresent(user -> {
            int colon = get("PASSWORD").isPresent() ? -1 : user.indexOf(':');
            if (colon < 0) {
                builder.user(user, require("PASSWORD", "USER"));
            } else {
                builder.user(user.substring(0, colon), user.substring(colon + 1));
            }
        });
        get("COMMAND_TIMEOUT").ifPresent(text -> {
            try {
                builder.timeout(GoDuration.parse(text.strip()));
            } catch (ParseException | IllegalArgumentException e) {
                throw invalid("COMMAND_TIMEOUT", text, "a positive duration such as 5s");
            }
        });
    }

    /** Returns whether endpoints without a scheme use TLS, even if no file is given. */
    boolean demandsTls() {
        return !flag("INSECURE_TRANSPORT", true);
    }

    private Optional<String> get(String name) {
        return Optional.ofNullable(variables.get(PREFIX + name)).filter(value -> !value.isEmpty());
    }

    private String require(String name, String other) {
        return get(name)
                .orElseThrow(() -> new IllegalArgumentException(
                        PREFIX + other + " is set, so " + PREFIX + name + " must be set too"));
    }

    private boolean flag(String name, boolean absent) {
        return get(name)
                .map(text -> switch (text.strip().toLowerCase(Locale.ROOT)) {
                    case "1", "t", "true" -> true;
                    case "0", "f", "false" -> false;
                    default -> throw invalid(name, text, "true or false");
                })
                .orElse(absent);
    }

    private static IllegalArgumentException invalid(String name, String text, String expected) {
        return new IllegalArgumentException("invalid " + PREFIX + name + " \"" + text + "\": expected " + expected);
    }

    private static void refuse(boolean set, String name, String instead) {
        if (set) {
            throw new IllegalArgumentException(PREFIX + name + " is not supported; unset it and " + instead);
        }
    }
}
