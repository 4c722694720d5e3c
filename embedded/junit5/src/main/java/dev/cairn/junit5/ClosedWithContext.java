package dev.cairn.junit5;

import org.junit.jupiter.api.extension.ExtensionContext;

/** JUnit closes such values of a store with their context: before 5.13 by one of these types, later by the other. */
@SuppressWarnings("deprecation")
interface ClosedWithContext extends AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    void close();
}
