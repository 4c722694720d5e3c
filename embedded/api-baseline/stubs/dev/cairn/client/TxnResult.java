package dev.cairn.client;

import java.util.List;

public record TxnResult(boolean succeeded, long revision, List<Page> pages, long deleted) {}
