package dev.cairn.auth;

/** Invalidates the tokens of users. Called by the apply loop. */
public interface UserTokens {
    /** For tokens that contain their auth revision, by which {@link AuthSnapshot#hasRevoked} finds them invalid. */
    UserTokens STATELESS = new UserTokens() {
        @Override
        public void invalidateUser(String username) {}

        @Override
        public void invalidateAll() {}
    };

    void invalidateUser(String username);

    void invalidateAll();
}
