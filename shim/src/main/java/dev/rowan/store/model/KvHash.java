package dev.rowan.store.model;

/**
 * A hash of the key space (M-5). It is equal if all kept revisions of all keys are.
 *
 * @param hash a CRC-32C, unsigned
 * @param compactRevision of the store; compare only hashes with the same one
 * @param revision the last one that is included
 */
public record KvHash(int hash, long compactRevision, long revision) {}
