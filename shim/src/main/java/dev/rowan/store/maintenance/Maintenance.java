package dev.rowan.store.maintenance;

/** The parts of a store that measure, limit, hash and defragment it. Any thread. */
public record Maintenance(
    StoreSize size, Quota quota, HashCalls hashes, Defragmenter defragmenter) {}
