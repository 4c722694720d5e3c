package dev.cairn.mvcc.backend;

/**
 * Size figures of a backend, for metrics. Immutable. Zero where a figure does not apply to the backend.
 *
 * @param pageBytes the size of a page
 * @param pages the number of pages in the file, including free ones
 * @param pagesFree the number of pages that later commits may reuse
 * @param mapBytes the maximum size of the data; {@link Long#MAX_VALUE} if only the machine limits it
 * @param readers the number of open read transactions
 * @param readersMax the maximum number of open read transactions; further ones wait
 */
public record BackendStats(long pageBytes, long pages, long pagesFree, long mapBytes, int readers, int readersMax) {}
