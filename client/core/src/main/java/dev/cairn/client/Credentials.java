package dev.cairn.client;

import java.util.Objects;

/** The name and the password of a user; see {@link EtcdClientBuilder#credentials}. */
public record Credentials(String user, String password) {
    /** Refuses a user or password that is null. */
    public Credentials {
        Objects.requireNonNull(user, "user");
        Objects.requireNonNull(password, "password");
    }

    /** Leaves the password out. */
    @Override
    public String toString() {
        return "Credentials[user=" + user + "]";
    }
}
