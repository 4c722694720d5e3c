package dev.cairn.client;

public interface Leadership extends Lock {
    void proclaim(String value);
}
