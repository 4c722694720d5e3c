/**
 * Compression of stored values with Zstandard. Each value is compressed by itself, so that it can be read and removed
 * by itself. What values have in common is in a dictionary, which is trained on samples of them.
 *
 * <p>Start with {@link dev.cairn.mvcc.compression.CompressedKeyValue}, the format. The store's writer owns a
 * {@link dev.cairn.mvcc.compression.Compressor} and a {@link dev.cairn.mvcc.compression.DictionaryTrainer}; all readers
 * share a {@link dev.cairn.mvcc.compression.Decompressor}.
 *
 * <p>This package knows no tables or transactions. It is the only user of zstd-jni.
 */
@NullMarked
package dev.cairn.mvcc.compression;

import org.jspecify.annotations.NullMarked;
