/**
 * The revision log and the databases that store it. All SQL is in these packages, and nothing here
 * depends on etcd's API.
 */
@NullMarked
package dev.rowan.dialects;

import org.jspecify.annotations.NullMarked;
