/** Restores, moves and exports the keys under one prefix, through etcd's API. */
@NullMarked
package dev.rowan.features.backup.prefix;

import org.jspecify.annotations.NullMarked;
