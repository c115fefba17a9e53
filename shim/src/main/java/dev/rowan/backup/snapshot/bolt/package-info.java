/**
 * Files in the format of bbolt, etcd's storage engine. The writer takes sorted input in one pass;
 * the reader checks every bound.
 */
@NullMarked
package dev.rowan.backup.snapshot.bolt;

import org.jspecify.annotations.NullMarked;
