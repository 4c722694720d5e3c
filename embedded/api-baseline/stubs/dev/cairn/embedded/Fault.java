package dev.cairn.embedded;

public record Fault(Kind kind, EtcdMember member) {
    public enum Kind { KILL, PAUSE, ISOLATE }
}
