package dev.cairn.client;

public enum WatchOption { PREVIOUS_VALUES }
