/**
 * Reads and writes files in the format of bbolt, etcd's storage engine. The writer consumes sorted
 * input in a single pass, and the reader checks all bounds.
 */
@NullMarked
package dev.rowan.features.backup.snapshot.bolt;

import org.jspecify.annotations.NullMarked;
