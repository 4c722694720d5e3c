package dev.cairn.auth;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;

/**
 * Hashes the clear-text passwords that etcd 3.4 and older put into the log. Every member must store the same hash, so
 * the cost is fixed and the salt follows from the replicated state. Stateless.
 */
final class LoggedPasswords {
    /** The default of {@code --bcrypt-cost}. */
    private static final int COST = 10;

    /** The number of password bytes that bcrypt uses. */
    private static final int PASSWORD_BYTES = 72;

    private LoggedPasswords() {}

    /**
     * @param revision the auth revision before the change, which no other password of the cluster has
     * @throws AuthException PASSWORD_TOO_LONG
     */
    static ByteString hash(String user, String password, long revision) throws AuthException {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > PASSWORD_BYTES) {
            throw new AuthException(AuthError.PASSWORD_TOO_LONG);
        }
        ByteBuffer salt = ByteBuffer.allocate(2 * Long.BYTES).putLong(revision).putLong(user.hashCode());
        return ByteString.copyFromUtf8(OpenBSDBCrypt.generate("2a", bytes, salt.array(), COST));
    }
}
