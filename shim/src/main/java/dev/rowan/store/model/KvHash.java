package dev.rowan.store.model;

/**
 * A hash of the key space (M-5). Two stores have the same hash if all retained revisions of all
 * their keys are identical.
 *
 * @param hash the CRC-32C value, to be read as unsigned
 * @param compactRevision the store's compact revision; hashes are comparable only if their compact
 *     revisions match
 * @param revision the last revision that the hash includes
 */
public record KvHash(int hash, long compactRevision, long revision) {}
